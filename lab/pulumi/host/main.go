// Command pulumi-language-nodejs runs Node programs for a Pulumi CLI that was built from its Go module, which comes
// without the official language host. The CLI starts it twice in each preview and up, so it has to start fast.
package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"syscall"

	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
)

var address = regexp.MustCompile(`^[^-].*:\d+$`)

func main() {
	engine := ""
	for _, argument := range os.Args[1:] {
		if engine == "" && address.MatchString(argument) {
			engine = argument
		}
	}
	if engine == "" {
		fmt.Fprintln(os.Stderr, "usage: pulumi-language-nodejs ENGINE_ADDRESS (the Pulumi CLI starts it)")
		os.Exit(2)
	}
	if err := serve(engine); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func serve(engine string) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	host := newHost(engine)
	pulumirpc.RegisterLanguageRuntimeServer(server, host)
	go endWithEngine(host)
	// The CLI reads the port from the first line.
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	return server.Serve(listener)
}

// endWithEngine ends this process on a signal, and when standard input closes, which happens when the engine is killed.
// The programs that it runs end with it. After SIGINT, with which the CLI closes its plugins, they first get their time
// to end, as with the official host.
func endWithEngine(host *host) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	if info, err := os.Stdin.Stat(); err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0 {
		go func() {
			var buffer [512]byte
			for {
				if _, err := os.Stdin.Read(buffer[:]); err != nil {
					signals <- syscall.SIGHUP
					return
				}
			}
		}()
	}
	if <-signals == syscall.SIGINT {
		host.cancel()
		host.programs.Wait()
	}
	os.Exit(0)
}

// runnerNear finds a file of the SDK that is installed beside a program.
func runnerNear(folder, name string) (string, error) {
	for at, err := filepath.Abs(folder); err == nil; at = filepath.Dir(at) {
		file := filepath.Join(at, "node_modules", "@pulumi", "pulumi", "cmd", name, "index.js")
		if found, err := filepath.EvalSymlinks(file); err == nil {
			return found, nil
		}
		if at == filepath.Dir(at) {
			break
		}
	}
	return "", errors.New("@pulumi/pulumi is not installed beside the program: run npm install")
}
