/** RingRift's rules for `p2p:copies`, as `fleet init` writes them. docs/operate/transfers.md has the reasons. */

export const RINGRIFT_COPIES = {
  "promoted-models": {
    from: "leader",
    to: "workers",
    // A model is refused if the checksum beside it is that of its predecessor.
    files: ["models/canonical_*.pth", "models/canonical_*.pth.sha256"],
    exclude: ["*backup*", "*.tmp.*"],
  },
  "training-files": {
    from: "leader",
    to: "trainers",
    files: ["data/training/*.npz"],
    // Queued training does not read the daemon's own exports, auto_*.npz.
    exclude: ["tmp*", "*.tmp.*", "*backup*", "auto_*"],
  },
  games: {
    from: "workers",
    to: "leader",
    files: ["data/selfplay/**/*.db"],
    exclude: ["tmp*", "*.tmp.*", "*backup*"],
    into: "data/games/synced",
  },
} as const;
