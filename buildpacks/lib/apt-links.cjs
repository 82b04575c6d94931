// apt-links.cjs ROOT ALTERNATIVES: creates the links of alternatives in unpacked Debian packages. Then points each link
// into ROOT if its target is there, and otherwise to the system. ALTERNATIVES has one call of update-alternatives a line.
const fs = require('node:fs');
const { dirname, join, relative, resolve } = require('node:path');

const root = resolve(process.argv[2]);

/** Where ROOT has a system path, if at all. On Debian, /lib and /usr/lib are the same folder. */
function unpacked(path) {
  return [path, `/usr${path}`, path.replace(/^\/usr\//, '/')]
    .map((each) => join(root, each))
    .find((each) => fs.lstatSync(each, { throwIfNoEntry: false }) !== undefined);
}

function link(path, target) {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.rmSync(path, { force: true });
  fs.symlinkSync(target, path);
}

function mendLinks(folder) {
  for (const entry of fs.readdirSync(join(root, folder), { withFileTypes: true })) {
    const path = join(root, folder, entry.name);
    if (entry.isDirectory()) mendLinks(join(folder, entry.name));
    if (!entry.isSymbolicLink()) continue;
    const target = resolve(folder, fs.readlinkSync(path));
    const own = unpacked(target);
    link(path, own === undefined || own === path ? target : relative(dirname(path), own) || '.');
  }
}

function priority(call) {
  return Number(/--install(?: \S+){3} (-?\d+)/.exec(call)?.[1] ?? 0);
}

const calls = fs.readFileSync(process.argv[3], 'utf8').split('\n');
for (const call of calls.sort((a, b) => priority(b) - priority(a))) {
  for (const [, path, name, target] of call.matchAll(/--(?:install|slave) (\/\S+) (\S+) (\/\S+)/g)) {
    if (unpacked(target) === undefined || unpacked(path) !== undefined) continue;
    link(join(root, path), target);
    link(join(root, 'etc/alternatives', name), target);
  }
}
mendLinks('/');
