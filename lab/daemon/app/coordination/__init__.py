"""Has the modules that the daemon imports under the same names as the real one."""
