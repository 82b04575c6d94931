// relocate.cjs ROOT: rewrites the absolute paths in the pkg-config files and start scripts of unpacked packages.
const fs = require('node:fs');
const { dirname, join, relative } = require('node:path');

const root = fs.realpathSync(process.argv[2]);
const SCRIPT_BYTES_MAX = 256 * 1024;
/** Also matches single-quoted text, to skip it: a shell expands nothing there. */
const PATH_IN_SCRIPT = /'[^'\n]*'|(?<=[\s="(]|:-)\/(?:usr|etc|opt)\/[\w./+${}-]+/g;

function rewrite(patterns, change) {
  const paths = fs.globSync(patterns, { cwd: root }).map((path) => join(root, path));
  for (const file of new Set(paths.filter(fs.existsSync).map((path) => fs.realpathSync(path)))) {
    const stats = fs.statSync(file);
    if (!file.startsWith(`${root}/`) || !stats.isFile() || stats.size > SCRIPT_BYTES_MAX) continue;
    const text = fs.readFileSync(file, 'latin1');
    const changed = change(text, file);
    if (changed !== text) fs.writeFileSync(file, changed, 'latin1');
  }
}

function isOnlyUnpacked(path) {
  return fs.existsSync(join(root, path)) && !fs.existsSync(path);
}

/** Fills in the variables that a script sets to a plain word, as in Chromium's `/usr/lib/$APPNAME`. */
function expand(path, script) {
  const valueOf = (whole, name) => new RegExp(`^${name}="?([\\w.-]+)"?$`, 'm').exec(script)?.[1] ?? whole;
  return path.replaceAll(/\$\{?(\w+)\}?/g, valueOf).replace(/\}$/, '');
}

rewrite(['usr/{lib/*,lib,share}/pkgconfig/*.pc'], (text, file) =>
  text.replaceAll(/(?<==|-[IL])\/usr\b[\w./+-]*/g, (path) =>
    fs.existsSync(join(root, path)) ? `\${pcfiledir}/${relative(dirname(file), join(root, path))}` : path,
  ),
);

rewrite(['{usr/local/,usr/,}{bin,sbin,games}/*'], (text) => {
  const [line, interpreter] = /^#! *(\S+).*/.exec(text) ?? [];
  if (line === undefined) return text;
  if (isOnlyUnpacked(interpreter)) return text.replace(/^#! *\S*\//, '#!/usr/bin/env -S ');
  if (!/\b(?:ba|da)?sh\b/.test(line)) return text;
  const moved = (path) =>
    path.startsWith('/') && isOnlyUnpacked(expand(path, text)) ? `\${KITH_APT}${path}` : path;
  return text.replaceAll(PATH_IN_SCRIPT, moved);
});
