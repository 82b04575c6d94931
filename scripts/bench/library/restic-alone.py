"""Runs restic with these arguments, and prints what it has used."""
import json
import resource
import subprocess
import sys
import time


def read_bytes():
    """Includes the children that have ended."""
    with open('/proc/self/io') as file:
        return int(file.readline().split()[1])


began, before = time.monotonic(), read_bytes()
subprocess.run(['restic', *sys.argv[1:]], check=True, stdout=subprocess.DEVNULL)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(json.dumps({
    'ms': (time.monotonic() - began) * 1000,
    'cpuMs': (used.ru_utime + used.ru_stime) * 1000,
    'readBytes': read_bytes() - before,
    'peakBytes': used.ru_maxrss * 1024,
}))
