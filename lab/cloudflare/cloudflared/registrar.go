// The registrar answers the control stream of one connection of cloudflared for the lab's edge. That stream carries
// Cap'n Proto RPC, which cloudflared's own packages decode here.
//
// Standard input and output are the stream. Each call is passed on as a line of JSON on descriptor 3, where
// edge/registrar.ts answers it.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"time"

	"github.com/cloudflare/cloudflared/tunnelrpc"
	"github.com/cloudflare/cloudflared/tunnelrpc/pogs"
	"github.com/google/uuid"
)

type registrar struct {
	calls   *json.Encoder
	answers *json.Decoder
}

type answer struct {
	pogs.ConnectionDetails
	Error string
	Retry bool
}

func (r registrar) ask(call map[string]any) (got answer, err error) {
	if err = r.calls.Encode(call); err == nil {
		err = r.answers.Decode(&got)
	}
	return got, err
}

func (r registrar) RegisterConnection(
	_ context.Context, auth pogs.TunnelAuth, tunnel uuid.UUID, index byte, options *pogs.ConnectionOptions,
) (*pogs.ConnectionDetails, error) {
	client := options.Client
	connector, err := uuid.FromBytes(client.ClientID)
	if err != nil {
		return nil, err
	}
	got, err := r.ask(map[string]any{
		"call": "register", "account": auth.AccountTag, "tunnel": tunnel, "secret": auth.TunnelSecret,
		"connector": connector, "index": index, "version": client.Version, "arch": client.Arch,
	})
	switch {
	case err != nil:
		return nil, err
	case got.Retry:
		return nil, pogs.RetryErrorAfter(errors.New(got.Error), time.Second)
	case got.Error != "":
		return nil, errors.New(got.Error)
	}
	return &got.ConnectionDetails, nil
}

func (r registrar) UnregisterConnection(context.Context) {
	if _, err := r.ask(map[string]any{"call": "unregister"}); err != nil {
		log.Print(err)
	}
}

// UpdateLocalConfiguration gets the rules of a locally managed tunnel, for which the lab has no use.
func (registrar) UpdateLocalConfiguration(context.Context, []byte) error { return nil }

func main() {
	edge := os.NewFile(3, "edge")
	stream := struct {
		io.Reader
		io.WriteCloser
	}{os.Stdin, os.Stdout}
	server := tunnelrpc.NewRegistrationServer(registrar{json.NewEncoder(edge), json.NewDecoder(edge)})
	// Serve returns an error for every end of the stream, also for an orderly one.
	_ = server.Serve(context.Background(), stream)
}
