/** Mistakes that a version of ours could have in the files that a host needs in order to start. */

export interface Mistake {
  /** The file of the package in which `from` becomes `to`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
  /** The run's error has to contain this. */
  readonly named: string;
}

const mistake = (file: string, from: string, to: string, named: string): Mistake => ({
  file,
  from,
  to,
  named,
});

/** Every one of these files still parses. */
export const MISTAKES = {
  launcher: mistake("release/launcher.py", "argv, environment)", "argv, env)", "current/run"),
  "leader's starter": mistake("leader_start.py", "os.execv(", "print(", "leader-start.py"),
  watchdog: mistake("watchdog/watchdog.py", "port, pid = argv", "pid = argv", "watchdog.py"),
  "service's starter": mistake("support.py", '["exec"]', '["exce"]', "/run does not work"),
  "supervisord's starter": mistake("service_own.py", "TMPDIR=", "TMPDIR ", "supervisor/start"),
  "data guard": mistake("data_guard_hook.py", "sys.addaudithook(", "id(", "data_guard.py"),
  "kill guard": mistake("kill_guard_hook.py", "(0, Finder)", "(0, 0); exit(1)", "kill_guard.py"),
  "forwarder's import": mistake("forwarder/main.py", "argparse,", "argpars,", "forwarder.py"),
  forwarder: mistake("forwarder/main.py", "fleet.run()", "fleet.rnu()", "forwarder.py is back"),
  "daemon's program": mistake("program.conf", "startsecs=5", "startsecs=x", "p2p-node.conf"),
  "service's program": mistake("support.conf", "autostart=true", "autostart=no", "forwarder.conf"),
};

export const OF_SYSTEMD_AND_LAUNCHD = {
  "daemon's unit": mistake("unit.service", "Type=exec", "Type=oneshot", "p2p-node.service"),
  "service's unit": mistake("support.service", "WantedBy", "Wanted", "forwarder.service"),
  "daemon's job": mistake("job.plist", "KeepAlive", "Keepalive", "p2p-node.plist"),
  "service's job": mistake("support.plist", "/run<", "/rnu<", ".plist does not work"),
};
