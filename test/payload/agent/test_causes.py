"""Why a program has ended."""

import sys
import unittest

import private  # noqa: F401

from agent import journal
from agent.services import services
from agent.system import causes, shell

UNIT = "ringrift-p2p-node.service"
STARTED = f"Started {UNIT} - P2P orchestrator (p2p-fleet).\n"
STOPPED = f"Stopped {UNIT} - P2P orchestrator (p2p-fleet).\n"
CHATTER = (
    "2026-01-02 03:04:06,001 INFO closing the database\n" * 70
    + "2026-01-02 03:04:06,002 ERROR asyncio: Unclosed client session\n"
    + "Exception ignored in: <function BaseSubprocessTransport.__del__>\n"
    + "Traceback (most recent call last):\n  File x\nRuntimeError: Event loop is closed\n"
    + "WARNING goodbye failed, error: timeout\nERROR shutting down\nbye\n"
)


def crash(output, how="code=exited, status=1/FAILURE"):
    return (
        f"{STARTED}{output}{UNIT}: Main process exited, {how}\n"
        f"{UNIT}: Failed with result 'exit-code'.\n"
        f"{UNIT}: Scheduled restart job, restart counter is at 1.\n{STOPPED}"
    )


class Causes(unittest.TestCase):
    def test_line_before_the_chatter(self):
        for line in (
            "ERROR p2p: the schema is too new",
            "[CRITICAL] the schema is too new",
            "p2p - FATAL - the schema is too new",
            "ERROR:root:the schema is too new",
            '{"level": "error", "message": "the schema is too new"}',
            "p2p_orchestrator.py: error: unrecognized arguments: --peers",
            "python: error while loading shared libraries: libz.so.1: cannot open",
            "ValueError: INFO is no port",
        ):
            log = f"INFO starts\n2026-01-02 03:04:05,678 {line}\n{CHATTER}"
            self.assertEqual(causes.last_error(log), line)
            self.assertEqual(causes.last_error(crash(log) + STARTED + "INFO starts\n"), line)
            self.assertEqual(shell.last_words(log)[-len(line) :], line)

    def test_exception_of_any_name(self):
        log = "Traceback (most recent call last):\n  File x\n    raise Error\napp.BadConfig: port\n"
        self.assertEqual(causes.last_error(log + "bye\n"), "app.BadConfig: port")
        self.assertEqual(causes.last_error(log + "ERROR no database\n"), "ERROR no database")

    def test_fatal_error_before_its_consequences(self):
        log = "CRITICAL no database\nERROR could not save the state\n"
        self.assertEqual(causes.last_error(log), "CRITICAL no database")
        self.assertEqual(causes.last_error(log + "ERROR new\n" * 2), "ERROR new")

    def test_signal(self):
        log = crash("ERROR a peer is away\n", "code=killed, status=9/KILL")
        self.assertEqual(causes.last_error(log), "killed by SIGKILL")
        oom = f"{UNIT}: A process of this unit has been killed by the OOM killer.\n"
        log = crash(oom, "code=killed, status=9/KILL")
        self.assertEqual(causes.last_error(log), "killed by SIGKILL (out of memory)")
        log = crash("Fatal Python error: Aborted\n  File x\n", "code=dumped, status=6/ABRT")
        self.assertEqual(causes.last_error(log), "killed by SIGABRT: Fatal Python error: Aborted")

    def test_plain_words_and_no_error_of_an_earlier_start(self):
        log = crash("KeyError: 1\n") + crash("set RINGRIFT_DB first\n")
        self.assertEqual(causes.last_error(log), "exited with status 1: set RINGRIFT_DB first")
        self.assertIsNone(causes.last_error(log + STOPPED + STARTED))

    def test_stop_on_purpose_is_no_failure(self):
        killed = f"{UNIT}: Main process exited, code=killed, status=9/KILL\n"
        self.assertIsNone(causes.last_error(f"{STARTED}Stopping {UNIT}...\n{killed}{STOPPED}"))

    def test_signal_under_supervisord(self):
        service = services.Supervisord()
        log = "exited: ringrift-p2p-node (terminated by SIGSEGV (core dumped); not expected)\n"
        service.tail, service.main_log = lambda: "INFO up\n", lambda: log
        self.assertEqual(services.why_ended(service), "killed by SIGSEGV")
        log += "stopped: ringrift-p2p-node (terminated by SIGKILL)\n"
        self.assertIsNone(services.why_ended(service))

    def test_program_of_the_agent_that_is_killed(self):
        with self.assertRaisesRegex(journal.Failed, "killed by SIGKILL"):
            shell.must([sys.executable, "-c", "import os; os.kill(os.getpid(), 9)"], quiet=True)
