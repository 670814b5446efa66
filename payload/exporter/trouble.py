"""Short error texts that stay the same as long as the error is the same."""
import re

LONGEST = 120
KINDS = (("missing-module", r"No module named|ModuleNotFoundError|ImportError"), ("port-taken", r"(?i)address already in use"), ("disk-full", r"(?i)no space left"))


def kind_of(text):
    return next((kind for kind, pattern in KINDS if re.search(pattern, text)), "crashed")


def plain(text: str) -> str:
    """Removes what Slack or Discord would take for a mention, a link or markup. Monitors discard a label that has any."""
    text = re.sub(r"://[^\s/]*@", "://", " ".join(text.split()))
    text = "".join(one for one in text if one.isalnum() or " " <= one <= "~" or one == "\u2026")
    text = re.sub(r"[<>@*|\\`]", "", text)
    return re.sub(r"(?i)(?<=\])(?=\()|(?<=:)(?=//)|(?<=www)(?=\.)", " ", text)


def steady(text):
    """Removes what differs at each start, because every new text is a new time series on the monitors; and possible secrets."""
    text = re.sub(r"\x1b\[[0-?]*[ -/]*(?:[@-~]|$)", "", text)
    text = re.sub(r"://[^\s/]*@", "://", text)
    text = re.sub(r"(?<![\w/])/(?:[^\s/'\":,]+/)+", "", text)
    text = re.sub(r"[A-Za-z0-9+/=_-]{32,}", "~", text)
    # Times, addresses, process ids and long numbers. Ports and error numbers are kept.
    text = re.sub(r"\b(pid|line) \d+", r"\1 ~", text)
    text = re.sub(r"0x[0-9a-f]+|\d+(?:[:.,-]\d+)+|\d{5,}", "~", text)
    text = " ".join(plain(text).split())
    return text if len(text) <= LONGEST else text[:LONGEST - 1] + "\u2026"
