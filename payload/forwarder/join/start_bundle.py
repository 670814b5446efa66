"""
What a machine gets that comes with a start key and nothing else: all that makes it a node. Sealed with that key, so that
an edge on the way can neither read nor change it.
"""
import hashlib, hmac, json, os, re, time, zlib
from forwarder.auth.signed.direct_certificates import END
from forwarder.auth.signed.identity import Refused

START, HEADER = b"/.p2p/start", b"x-p2p-start"
# Name of the key (whose machines, generation, last day), a number used once, and the proof.
FIELDS = re.compile(rb"(([a-z]{1,16})-([0-9]{1,6})-([0-9]{8})) ([0-9a-f]{32}) ([0-9a-f]{64})")

# Old start scripts print only the status line of a refusal.
GONE = b"HTTP/1.1 410 The fleet requires identities: replace this start script and its key (fleet outputs --format onstart)"


def mac(key, purpose, *parts):
    return hmac.new(key, b"p2p start " + purpose + b"\n" + b"".join(parts), hashlib.sha256).digest()


def answer(request, secrets, settings, folder, now):
    """Body for whoever asks. @param secrets the fleet's @param now milliseconds since 1970 @raises Refused"""
    if not settings.serves_entry:
        raise Refused("start", "only voters serve new machines")
    found = FIELDS.fullmatch(request.value(HEADER) or b"")
    if not found:
        raise Refused("identity", "the start key's proof cannot be read")
    name, provider, generation, last, nonce, proof = found.groups()
    keys = [mac(secret, b"key", name) for secret in secrets]
    key = next((key for key in keys if hmac.compare_digest(mac(key, b"ask", nonce).hex().encode(), proof)), None)
    if key is None:
        raise Refused("signature", "the start key was made with another fleet secret")
    if key != keys[0]:
        # The old secret may be replaced because it leaked, and the bundle has the new tokens.
        raise Refused("revoked", "the start key %s is from the fleet secret that is being replaced" % name.decode())
    if time.strftime("%Y%m%d", time.gmtime(now / 1000)).encode() > last:
        raise Refused("lapsed", "the start key %s has expired" % name.decode())
    try:
        with open("%s/start-%s.json" % (folder, provider.decode()), encoding="utf-8") as stream:
            bundle = json.load(stream)
    except OSError:
        raise Refused("start", "no machine of %s is to start by itself here" % provider.decode())
    if bundle["generation"] != int(generation):
        raise Refused("revoked", "the start key %s was revoked" % name.decode())
    return seal(key, nonce, zlib.compress(json.dumps(with_secrets(bundle, settings.secret_file)).encode()))


def with_secrets(bundle, secret_file):
    """Those that every host has, as they stand on this one: they are in no file that somebody else can read."""
    files = [dict(one, content=first_only(one["path"], text_of(one["path"]), secret_file)) for one in bundle["secrets"]["files"]]
    return dict(bundle, secrets=dict(bundle["secrets"], files=files))


def first_only(path: str, text: str, secret_file: str) -> str:
    """During a rotation a start key gets only the secret that it was made from, and that one's certificate."""
    if path == secret_file:
        return text.strip().splitlines()[0].strip() + "\n"
    return "".join(text.partition(END.decode())[:2]) if path == secret_file + ".pem" else text


def text_of(path):
    try:
        with open(path, encoding="utf-8") as stream:
            return stream.read()
    except OSError as error:
        raise Refused("start", "a secret of the fleet is missing here: %s" % error)


def seal(key, nonce, data):
    """The proof, a number used once, and the data under a stream that HMAC makes of both."""
    salt = os.urandom(16)
    stream = b"".join(mac(key, b"stream", salt, b"%d" % block) for block in range(len(data) // 32 + 1))
    hidden = int.from_bytes(data, "big") ^ int.from_bytes(stream[:len(data)], "big")
    body = salt + hidden.to_bytes(len(data), "big")
    return mac(key, b"answer", nonce, body) + body
