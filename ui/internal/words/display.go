package words

// Quarantine is the word for a deployment on which only dlock's own clients cannot acquire locks.
const Quarantine = "QUARANTINE"

// Role returns the display text of a replication role as the server reports it.
func Role(role string) string {
	if role == "master" {
		return "primary"
	}
	return role
}
