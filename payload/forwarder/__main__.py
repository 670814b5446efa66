import os, sys

sys.path[0] = os.path.dirname(os.path.abspath(sys.path[0]))
from forwarder import main

main.main(sys.argv[1:])
