/**
 * What ssh2 lacks for a login: certificates, and the host's answer to a key of an agent. This file alone relies on
 * ssh2's internals. The package's version is exact, and test/components/ssh/certificates.slow.test.ts logs in to a real sshd.
 */

import { type Client, type ParsedKey } from "ssh2";
import { convertSignature, sendPacket } from "ssh2/lib/protocol/utils.js";
import { CERTIFICATE_SUFFIX, type CertifiedKey } from "./certificate";
import { encodeStrings, WireReader } from "./wire";

type Sign = (data: Buffer, done: (signature: Buffer) => void) => void;

interface Protocol {
  /** Without `sign`, it only asks whether the host would accept the key. */
  authPK(user: string, key: ParsedKey | CertifiedKey, algorithm?: string, sign?: Sign): void;
  readonly _authsQueue: string[];
  readonly _handlers: {
    USERAUTH_FAILURE(protocol: Protocol, methods: string[], isPartial: boolean): void;
  };
  readonly _packetRW: {
    readonly write: {
      readonly allocStart: number;
      alloc(length: number): Buffer;
      finalize(packet: Buffer): Buffer;
    };
  };
}

/** Returns ssh2's private protocol object, which exists once `connect` has been called. */
function protocolOf(client: Client): Protocol {
  return (client as unknown as { _protocol: Protocol })._protocol;
}

/** Returns the name that the server has given its software, such as `OpenSSH_9.6p1`. */
export function softwareOf(client: Client): string | undefined {
  return (client as unknown as { _remoteVer?: string })._remoteVer;
}

/**
 * Lets the client log in with a CertifiedKey. The request has to name the certificate's algorithm, and the signature
 * that of the key. ssh2 writes the same name in both places, so the signed request is put together here.
 */
export function allowCertificates(client: Client): void {
  const protocol = protocolOf(client);
  const request = protocol.authPK.bind(protocol);
  protocol.authPK = (user, key, chosen, sign) => {
    if (!("certificate" in key)) return request(user, key, chosen, sign);
    const algorithm = chosen ?? key.type;
    const shown = Object.create(key) as ParsedKey;
    shown.getPublicSSH = () => key.certificate.bytes;
    const signAndSend = (data: Buffer): void =>
      sign?.(data, (signature) => {
        // The signed data is the session's ID, followed by the request.
        const reader = new WireReader(data);
        reader.string();
        const named = encodeStrings(algorithm, convertSignature(signature, key.type));
        send(protocol, Buffer.concat([reader.rest, encodeStrings(named)]));
      });
    request(user, shown, algorithm + CERTIFICATE_SUFFIX, sign && signAndSend);
  };
}

function send(protocol: Protocol, request: Buffer): void {
  const { write } = protocol._packetRW;
  const start = write.allocStart;
  const packet = write.alloc(request.length);
  packet.set(request, start);
  protocol._authsQueue.push("publickey");
  sendPacket(protocol, write.finalize(packet));
}

export interface LoginRefusal {
  /** SSH's names of the methods with which the login could go on. */
  readonly methods: readonly string[];
  /** True if the host has accepted the key, but asks for more. */
  readonly isPartial: boolean;
}

export function onRefusal(client: Client, listener: (refusal: LoginRefusal) => void): void {
  const handlers = protocolOf(client)._handlers;
  const handle = handlers.USERAUTH_FAILURE.bind(handlers);
  handlers.USERAUTH_FAILURE = (protocol, methods, isPartial) => {
    listener({ methods, isPartial });
    handle(protocol, methods, isPartial);
  };
}
