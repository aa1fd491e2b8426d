package words

// NeedsCopy says why a key is kept whose copy could not be saved.
func NeedsCopy(cause error) string { return "it may be data, and " + cause.Error() }
