package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestAPrimaryAmongItsReplicasGetsItsOwnCommand(t *testing.T) {
	scene := redlockScene()
	step := func() string {
		s := surveyOf(scene, time.Minute, func(r *Run) {
			r.Globs = []string{"job:*"}
			r.NodeOptions = func(i int) []string { return []string{"--node", scene.Target.Nodes[i].Addr} }
		})
		return flat(s.PrimaryAlone(s.writer()).Step)
	}
	scene.Target.Nodes[0].State = inspect.NodeReplica
	wantIn(t, step(), "!dlock why")
	scene.Target.Nodes[2].State = inspect.NodeReplica
	wantIn(t, step(), "dlock why 'job:*' --node 10.0.0.2:6379")
}
