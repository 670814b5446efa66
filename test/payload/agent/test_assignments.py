"""What profile files set. A real shell says what is right."""

import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import private  # noqa: F401

# isort: split
from agent.python import image
from agent.system import assignments

KNOWN = {"PATH": "/usr/bin:/bin"}
SCRIPTS = (
    'export A="0,1"  # card 2 overheats',
    "export A=0,1\t# it's hot\nexport B='a # b'",
    "A=/a; export A",
    "export A=1 B='2 3'",
    "A=1 B=$A; export A B",
    "export A=1; export B=2;",
    "export A=1 && export B=2",
    "  export\tA=a#b",
    "export A=1 \\\n  B=a\\\nb",
    'export A="a\nB=b"',
    'export A=a\\ b B=\'$A\'"\\$\\a\\""',
    'declare -x A="1"\nexport "B=2 3"',
    "export {A,B}=1",
    "export A=1\nA+=:2",
    "export A=1 B=2\nunset A",
    "export A=/a${PATH:+:${PATH}} B=/b${B:+:$B}",
    'export A="${A:-0,1}" B=${PATH:-x}',
    "AB=1 A=2; export A B=$AB/$A",
    "export A= B=1 2>/dev/null",
    "A=1 true\nexport B=2",
    "false && export A=1\ntrue || export A=2\nexport B=2",
    "false &&\n  export A=1\n export B=2",
    "if false; then export A=1; fi; export B=2",
    "if false\nthen\n  export A=1\nelif false; then\n  export A=2\nfi\n export B=2",
    "if true; then\nexport A=1\nfi",
    "export A=1\nf() {\nunset A\n}",
    "f() {\n  export A=1\n}\nfunction g { export A=2; }\n export B=2",
    "case x in\n  a) export A=1 ;;\n  (b)\n    export A=2 ;;\nesac\n export B=2",
    "(export A=1); export A=2 | cat; export B=2",
    "cat > /dev/null <<'END'\nit's\nexport A=1\nEND\nexport B=2",
    'C="$(echo "a; export A=1")"; export B=2',
)


def of_shell(text):
    script = text + '\nprintf "%s\\0" "${A+A=$A}" "${B+B=$B}"'
    output = subprocess.check_output(["bash", "--norc", "-c", script], env=KNOWN, text=True)
    return dict(one.split("=", 1) for one in output.split("\0") if one)


class Scripts(unittest.TestCase):
    def test_they_set_what_they_set_in_a_shell(self):
        for text in SCRIPTS:
            expected = of_shell(text)
            self.assertTrue(expected, text)
            for saved in text, text.replace("\n", "\r\n") + "\r\n":
                found = assignments.of_script(saved, KNOWN)
                self.assertEqual(
                    {name: found[name] for name in found.keys() & "AB"}, expected, text
                )

    def test_a_value_that_only_a_shell_could_find_is_left_out(self):
        text = "A=$(id) B=`id` C=$OTHER D=${PATH%%:*} E=$'a' F=$1 G=1"
        self.assertEqual(assignments.of_script(text, KNOWN), {"G": "1"})


class Files(unittest.TestCase):
    def merged(self, texts):
        with tempfile.TemporaryDirectory() as folder:
            for name, text in texts.items():
                Path(folder, name).write_text(text, encoding="utf-8")
            with mock.patch.object(image, "FILES", (folder + "/environment", folder + "/*.sh")):
                return image.merge(image.of_files())

    def test_a_value_of_an_environment_file_is_the_rest_of_its_line(self):
        values = {
            "cuda>=12.1 brand=tesla,driver>=470": "cuda>=12.1 brand=tesla,driver>=470",
            "8.0;8.6;": "8.0;8.6;",
            '"{"a": 1}"': '{"a": 1}',
            '"0,1"  # it\'s "hot"': "0,1",
            "0,1 # hot\r": "0,1",
            "/a; export CUDA_A": "/a",
        }
        for written, value in values.items():
            self.assertEqual(self.merged({"environment": f"CUDA_A={written}\n"})["CUDA_A"], value)

    def test_a_later_script_sees_and_replaces_the_variables_of_an_earlier_one(self):
        found = self.merged(
            {
                "a.sh": "\ufeffexport CUDA_HOME=/cuda CUDA_A=1 LD_LIBRARY_PATH=/a",
                "b.sh": "export CUDA_A=2 LD_LIBRARY_PATH=$LD_LIBRARY_PATH:$CUDA_HOME/lib",
            }
        )
        self.assertEqual((found["CUDA_A"], found["LD_LIBRARY_PATH"]), ("2", "/a:/cuda/lib"))
