package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/types/known/emptypb"
)

// Exit code of the SDK's runner after it has printed the error itself.
const alreadyReported = 32

// How long an interrupted program has before it is killed, as with the official host.
const timeToEnd = 5 * time.Second

// host is Pulumi's LanguageRuntime service. Methods that it lacks answer that they are not implemented.
type host struct {
	pulumirpc.UnimplementedLanguageRuntimeServer
	// Address of the engine.
	engine string
	// Is done once the CLI has called Cancel.
	cancelled context.Context
	cancel    context.CancelFunc
	programs  sync.WaitGroup
}

func newHost(engine string) *host {
	cancelled, cancel := context.WithCancel(context.Background())
	return &host{engine: engine, cancelled: cancelled, cancel: cancel}
}

// Cancel interrupts the program without waiting for it. The CLI calls it at the first Ctrl-C.
func (host *host) Cancel(context.Context, *emptypb.Empty) (*emptypb.Empty, error) {
	host.cancel()
	return &emptypb.Empty{}, nil
}

func (*host) GetPluginInfo(context.Context, *emptypb.Empty) (*pulumirpc.PluginInfo, error) {
	return &pulumirpc.PluginInfo{}, nil
}

// GetRequiredPackages names none: the CLI finds plugins when the program first registers one of their resources.
func (*host) GetRequiredPackages(
	context.Context, *pulumirpc.GetRequiredPackagesRequest,
) (*pulumirpc.GetRequiredPackagesResponse, error) {
	return &pulumirpc.GetRequiredPackagesResponse{}, nil
}

// Run runs a program. What that prints goes to the CLI, which shows it.
func (host *host) Run(call context.Context, request *pulumirpc.RunRequest) (*pulumirpc.RunResponse, error) {
	arguments, err := host.programArguments(request)
	if err != nil {
		return nil, err
	}
	environment, err := programEnvironment(request)
	if err != nil {
		return nil, err
	}
	host.programs.Add(1)
	defer host.programs.Done()
	lifetime, end := context.WithCancel(call)
	defer end()
	defer context.AfterFunc(host.cancelled, end)()
	program := exec.CommandContext(lifetime, "node", arguments...)
	program.Cancel = func() error { return program.Process.Signal(syscall.SIGINT) }
	program.WaitDelay = timeToEnd
	program.Dir = request.GetPwd()
	program.Env = append(os.Environ(), environment...)
	program.Stdout, program.Stderr = os.Stdout, os.Stderr
	if err := run(program); err != nil {
		return runResponse(err)
	}
	return &pulumirpc.RunResponse{}, nil
}

// runResponse describes a program that failed.
func runResponse(err error) (*pulumirpc.RunResponse, error) {
	var ended *exec.ExitError
	if !errors.As(err, &ended) {
		return &pulumirpc.RunResponse{Error: "Program did not run to its end: " + err.Error()}, nil
	}
	if ended.ExitCode() == alreadyReported {
		return &pulumirpc.RunResponse{Bail: true}, nil
	}
	if status, isUnix := ended.Sys().(syscall.WaitStatus); isUnix && status.Signaled() {
		return &pulumirpc.RunResponse{Error: "Program was killed by " + unix.SignalName(status.Signal())}, nil
	}
	return &pulumirpc.RunResponse{Error: fmt.Sprintf("Program exited with non-zero exit code: %d", ended.ExitCode())}, nil
}

// run runs a process that the kernel kills when this one ends, in whatever way.
func run(process *exec.Cmd) error {
	// Linux watches the thread that has started it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return process.Run()
}

// options are what Pulumi.yaml says under runtime.options.
func options(info *pulumirpc.ProgramInfo) map[string]any {
	return info.GetOptions().AsMap()
}

func either(first, second string) string {
	if first != "" {
		return first
	}
	return second
}

func (host *host) programArguments(request *pulumirpc.RunRequest) ([]string, error) {
	info := request.GetInfo()
	runner, err := runnerNear(either(info.GetProgramDirectory(), request.GetPwd()), "run")
	if err != nil {
		return nil, err
	}
	nodeArguments, _ := options(info)["nodeargs"].(string)
	arguments := append(strings.Fields(nodeArguments),
		runner,
		"--monitor", request.GetMonitorAddress(),
		"--engine", host.engine,
		"--organization", request.GetOrganization(),
		"--project", request.GetProject(),
		"--root-directory", either(info.GetRootDirectory(), request.GetPwd()),
		"--stack", request.GetStack(),
		"--pwd", request.GetPwd(),
		"--parallel", strconv.Itoa(int(request.GetParallel())),
	)
	if request.GetDryRun() {
		arguments = append(arguments, "--dry-run")
	}
	// An older CLI only sets Program.
	program := either(either(info.GetEntryPoint(), request.GetProgram()), ".")
	return append(append(arguments, program), request.GetArgs()...), nil
}

// programEnvironment has the variables that the SDK reads.
func programEnvironment(request *pulumirpc.RunRequest) ([]string, error) {
	settings := request.GetConfig()
	if settings == nil {
		// A nil map would be written as null, which the SDK cannot read.
		settings = map[string]string{}
	}
	config, err := json.Marshal(settings)
	if err != nil {
		return nil, err
	}
	keys, err := json.Marshal(append([]string{}, request.GetConfigSecretKeys()...))
	if err != nil {
		return nil, err
	}
	found := []string{"PULUMI_CONFIG=" + string(config), "PULUMI_CONFIG_SECRET_KEYS=" + string(keys)}
	chosen := options(request.GetInfo())
	if typescript, isSet := chosen["typescript"].(bool); typescript || !isSet {
		found = append(found, "PULUMI_NODEJS_TYPESCRIPT=true")
	}
	if tsconfig, _ := chosen["tsconfig"].(string); tsconfig != "" {
		found = append(found, "PULUMI_NODEJS_TSCONFIG_PATH="+tsconfig)
	}
	return found, nil
}

type pluginStream = pulumirpc.LanguageRuntime_RunPluginServer

// RunPlugin serves a policy pack until the CLI ends the call. The CLI reads the pack's port from its output. The official
// host also passes the stack's name and settings; this one does not.
func (*host) RunPlugin(request *pulumirpc.RunPluginRequest, stream pluginStream) error {
	if request.GetKind() != "analyzer" {
		return errors.New("only policy packs are served here")
	}
	folder := request.GetInfo().GetProgramDirectory()
	runner, err := runnerNear(folder, "run-policy-pack")
	if err != nil {
		return err
	}
	arguments := append([]string{runner}, request.GetArgs()...)
	pack := exec.CommandContext(stream.Context(), "node", append(arguments, folder)...)
	pack.Dir, pack.Env = folder, request.GetEnv()
	sender := &sender{stream: stream}
	pack.Stdout = writer(func(text []byte) *pulumirpc.RunPluginResponse {
		return &pulumirpc.RunPluginResponse{Output: &pulumirpc.RunPluginResponse_Stdout{Stdout: text}}
	}, sender)
	pack.Stderr = writer(func(text []byte) *pulumirpc.RunPluginResponse {
		return &pulumirpc.RunPluginResponse{Output: &pulumirpc.RunPluginResponse_Stderr{Stderr: text}}
	}, sender)
	var ended *exec.ExitError
	if err := run(pack); err != nil && !errors.As(err, &ended) {
		return err
	}
	code := int32(pack.ProcessState.ExitCode())
	return sender.send(&pulumirpc.RunPluginResponse{Output: &pulumirpc.RunPluginResponse_Exitcode{Exitcode: code}})
}

// sender sends one message at a time.
type sender struct {
	stream pluginStream
	mutex  sync.Mutex
}

func (sender *sender) send(response *pulumirpc.RunPluginResponse) error {
	sender.mutex.Lock()
	defer sender.mutex.Unlock()
	return sender.stream.Send(response)
}

type writerFunc func([]byte) (int, error)

func (write writerFunc) Write(text []byte) (int, error) { return write(text) }

func writer(wrap func([]byte) *pulumirpc.RunPluginResponse, sender *sender) io.Writer {
	return writerFunc(func(text []byte) (int, error) {
		return len(text), sender.send(wrap(append([]byte{}, text...)))
	})
}
