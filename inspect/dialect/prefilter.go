package dialect

import "strings"

// Trying some sixty libraries on each key would be a third of the CPU time of a long list. A
// prefilter rules most of them out for a string without calling them.

// prefilter is a necessary condition for a library to recognise a string key. The zero
// value passes every key, so a library needs no entry in [prefilters] to work.
type prefilter struct {
	key, value string // substrings of the key and of the value
	length     int    // of the value, 0 for any
	never      bool   // the library recognises no strings

	keyBytes byteSet // those of key
}

var prefilters = map[library]prefilter{
	redisson{}:          {never: true},
	sidekiqUniqueJobs{}: {never: true},
	dvSemaphore{}:       {never: true},
	juiceFS{}:           {never: true},
	magento{}:           {never: true},

	shedLock{}:     {value: "ADDED:"},
	phpRedisLock{}: {value: ":"},
	madelson{}:     {value: "_"},
	spring{}:       {value: "\x00\x00"}, // the high bytes of its timestamp

	activeJob{}:       {key: "activejob_uniqueness:"},
	arq{}:             {key: "arq:"},
	asynq{}:           {key: "asynq:"},
	atlantis{}:        {key: "/"},
	bull{}:            {key: ":lock"},
	bullMQ{}:          {key: ":lock"},
	celeryOnce{}:      {key: "qo_"},
	celerySingleton{}: {key: "SINGLETONLOCK_"},
	codeIgniter{}:     {key: "ci_session:"},
	dapr{}:            {key: "lock||"},
	dogpile{}:         {key: "_lock"},
	errorception{}:    {key: "lock."},
	freeRedis{}:       {key: freeRedisPrefix},
	gitLab{}:          {key: gitLabPrefix},
	gocraft{}:         {key: "jobs:"},
	hangfire{}:        {key: "hangfire"},
	huey{}:            {key: hueyResult},
	infrahub{}:        {key: "lock."},
	kombu{}:           {key: kombuMutex},
	liteLLM{}:         {key: liteLLMPrefix},
	lock4j{}:          {key: "lock4j:"},
	malkusch{}:        {key: "php-malkusch-lock:"},
	medusa{}:          {key: "medusa_lock:"},
	moodle{}:          {key: ".lock"},
	n8n{}:             {key: n8nLeader},
	nextcloud{}:       {key: nextcloudFiles},
	phpSession{}:      {key: "_LOCK"},
	quartz{}:          {key: "_"},
	redbeat{}:         {key: "redbeat"},
	redisMutex{}:      {key: "RedisMutex:"},
	redisObjects{}:    {key: "_lock"},
	redisSemaphore{}:  {key: "mutex:"},
	redlockNet{}:      {key: "redlock:"},
	resqueScheduler{}: {key: "resque_scheduler_"},
	rq{}:              {key: "rq:"},

	elixirRedlock{}:                  {length: 80},
	pythonRedisLock{}:                {length: 24},
	redisPy{}:                        {length: 32},
	redlockPHP{}:                     {length: 13},
	redlockPy{}:                      {length: 22},
	redsync{}:                        {length: 24},
	rslock{}:                         {length: 20},
	rueidislock{name: "rueidislock"}: {length: 24},
	rueidislock{name: "valkeylock"}:  {length: 24},
	sentry{}:                         {length: 32},
	symfony{}:                        {length: 44},
	warlock{}:                        {length: 24},
	yii{}:                            {length: 20},
}

// passes reports whether the library may recognise a string. keyBytes are those of key.
func (f *prefilter) passes(key, value string, keyBytes byteSet) bool {
	lengthFits := f.length == 0 || f.length == len(value)
	if !lengthFits || !keyBytes.covers(f.keyBytes) {
		return false
	}
	return strings.Contains(key, f.key) && strings.Contains(value, f.value)
}

type stringFormat struct {
	prefilter
	library library
}

// stringFormats are in the order of [dialects].
var stringFormats = func() []stringFormat {
	formats := make([]stringFormat, 0, len(dialects))
	for _, d := range dialects {
		f := prefilters[d]
		if _, byNameOnly := d.(shared); !f.never && !byNameOnly {
			f.keyBytes = bytesOf(f.key)
			formats = append(formats, stringFormat{f, d})
		}
	}
	return formats
}()

// byteSet is a set of bytes without their highest bit.
type byteSet struct{ low, high uint64 }

func bytesOf(s string) byteSet {
	var set [2]uint64
	for i := range len(s) {
		set[s[i]>>6&1] |= 1 << (s[i] & 63)
	}
	return byteSet{set[0], set[1]}
}

func (s byteSet) covers(o byteSet) bool { return o.low&^s.low|o.high&^s.high == 0 }
