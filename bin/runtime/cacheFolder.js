const { createHash } = require("node:crypto");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");

const root = path.join(__dirname, "..", "..");

/**
 * Creates the folder if missing.
 * @returns undefined if it is not writable
 */
function writable(folder) {
  try {
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    fs.accessSync(folder, fs.constants.W_OK);
    return folder;
  } catch {
    return undefined;
  }
}

/** Programs are run from this folder, so it must not belong to, or be writable by, another user. */
function isOwn(folder) {
  const { uid, mode } = fs.lstatSync(folder);
  return uid === process.getuid?.() && (mode & 0o022) === 0;
}

/** False for a missing folder, and for one behind a link, which may lead into another checkout. */
function isInCheckout(folder) {
  return fs.existsSync(folder) && fs.realpathSync(folder) === folder;
}

/**
 * A folder in the project's own cache, or in the user's if the checkout belongs to somebody else, or in the system's
 * temporary folder if the user has no home.
 * @throws Error if none is usable
 */
function cacheFolder(name) {
  const own = path.join(root, ".cache", name);
  if (writable(own) && isInCheckout(own)) return own;
  const below = `${name}-${createHash("sha256").update(root).digest("hex").slice(0, 16)}`;
  const cache = process.env.XDG_CACHE_HOME || path.join(os.homedir(), ".cache");
  const users = writable(path.join(cache, "p2p-fleet", below));
  if (users) return users;
  const temporary = path.join(os.tmpdir(), `p2p-fleet-${process.getuid?.() ?? "user"}`);
  if (writable(temporary) && isOwn(temporary) && writable(path.join(temporary, below)))
    return path.join(temporary, below);
  throw new Error(`no folder for the cache can be written to: ${own}, ${cache}, ${temporary}`);
}

module.exports = { cacheFolder, isInCheckout, root };
