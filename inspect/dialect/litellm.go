package dialect

import "strings"

// liteLLM is the lock by which the pods of a LiteLLM proxy share out periodic jobs: the pod's UUID
// as a JSON string. The cache's namespace may precede the key.
// Its values are not unique: the value is made once for a process.
type liteLLM struct{ repeatingText }

const liteLLMPrefix = "cronjob_lock:"

func (liteLLM) Name() string { return "litellm" }

func (liteLLM) naming() Naming { return NamesProcess }

func (liteLLM) Patterns() []string { return []string{"*" + liteLLMPrefix + "*"} }

func (liteLLM) Recognise(e Entry) (Decoded, bool) {
	pod, opened := strings.CutPrefix(e.text(), `"`)
	pod, closed := strings.CutSuffix(pod, `"`)
	isQuoted := opened && closed
	if !isQuoted || !strings.Contains(e.Key, liteLLMPrefix) || !isUUID(pod) {
		return Decoded{}, false
	}
	d := mutex(e, Likely, Holder{Owner: pod})
	d.Kind = Job
	return d, true
}
