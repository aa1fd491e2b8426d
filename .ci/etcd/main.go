// Command etcd is the server of etcd 3.7, for the tests. Debian has an older version.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
