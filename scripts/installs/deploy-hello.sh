# shellcheck shell=bash
# The first deploy of docs/start/install.md.
git config --global user.name Ada && git config --global user.email ada@example.com
mkdir hello && cd hello || exit
git init -b main
echo '<h1>Hello</h1>' > index.html
git add -A && git commit -m Hello
kith apps:create hello
git push kith main
