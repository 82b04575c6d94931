#!/bin/sh
# Answers with the stack's patch level.
"${PER_REQUEST:-true}" || printf 'Status: 500 Broken\r\n'
printf 'Content-Length: 1\r\n\r\n'
cat /usr/share/lab-patch/level
