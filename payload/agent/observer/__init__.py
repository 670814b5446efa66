"""
The observer runs inside the daemon and the training loop, and records stalls and memory shortages.
Its modules are joined into one file in the venv, so they import only names from each other, and no
two of them define the same name.
"""
