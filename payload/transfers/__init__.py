"""
Provides the daemon's `ssh`, which carries rsync through the forwarders. transfer_ssh.py starts it.
"""
