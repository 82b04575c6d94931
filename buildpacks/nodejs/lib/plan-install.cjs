// plan-install.cjs [NPM_DIR]: reads package.json and the lockfiles, and prints one value per line: the build scripts,
// whether there is anything to prune, the package manager, its npm package, its lockfile, and an optional warning.
const { existsSync, readFileSync } = require('node:fs');
const { readJson } = require('../../lib/read-node-json.cjs');

const BUILD_SCRIPTS = ['heroku-prebuild', 'heroku-postbuild', 'build', 'heroku-cleanup'];
/** The first one found wins, unless packageManager selects another. */
const LOCKFILES = [
  ['package-lock.json', 'npm'],
  ['npm-shrinkwrap.json', 'npm'],
  ['yarn.lock', 'yarn'],
  ['pnpm-lock.yaml', 'pnpm'],
  ['bun.lock', 'bun'],
  ['bun.lockb', 'bun'],
];

const manifest = readJson('package.json');
if (typeof manifest !== 'object' || manifest === null) process.exit(1);
const text = (file) => (existsSync(file) ? readFileSync(file, 'utf8') : '');

/** Reads `packageManager`, or else `devEngines.packageManager`, whose version is a range. */
function pinned() {
  const [, name, version] = /^(npm|yarn|pnpm|bun)@([0-9][^+]*)/.exec(manifest.packageManager ?? '') ?? [];
  if (name !== undefined) return { name, version };
  const known = [manifest.devEngines?.packageManager ?? []]
    .flat()
    .find((entry) => LOCKFILES.some(([, name]) => name === entry?.name));
  return { name: known?.name, version: known?.version };
}

/** The oldest release line that writes such a lockfile. */
function versionByLockfile(name) {
  if (name === 'yarn') {
    const [, metadata] = /^__metadata:\r?\n\s+version: (\d+)/m.exec(text('yarn.lock')) ?? [];
    if (metadata !== undefined) return Number(metadata) >= 8 ? '4' : '3';
    return existsSync('.yarnrc.yml') ? '4' : '1.22.22';
  }
  if (name !== 'pnpm') return '1';
  const [, format] = /^lockfileVersion: '?(\d+)/m.exec(text('pnpm-lock.yaml')) ?? [];
  return { 5: '7', 6: '8' }[format] ?? '10';
}

/** Narrows `range` to `wanted`. Returns `wanted` if the two do not overlap. */
function narrowed(range, wanted) {
  try {
    const semver = require(`${process.argv[2]}/node_modules/semver`);
    // The semver of npm 6 has no `subset`.
    if (semver.subset?.(range, wanted)) return range;
    if (!semver.intersects(range, wanted) || semver.subset?.(wanted, range)) return wanted;
    const choices = new semver.Range(wanted).range.split('||');
    return choices.map((choice) => `${range} ${choice}`).join(' || ');
  } catch {
    // `wanted` is missing, or is a remark such as "please use npm".
    return range;
  }
}

/** The lockfile's version, within what `engines` or `.bun-version` asks for. */
function versionByEngines(name) {
  const range = versionByLockfile(name);
  const ofFile = name === 'bun' ? /\d\S*/.exec(text('.bun-version'))?.[0] : undefined;
  const version = narrowed(range, ofFile ?? manifest.engines?.[name]);
  // In a project of modern Yarn, engines.yarn often names the Yarn 1 that only launches it.
  return name === 'yarn' && isClassic(version) && !isClassic(range) ? range : version;
}

function isClassic(version) {
  return /^[^\d]*[01](\.|$)/.test(version);
}

const found = LOCKFILES.filter(([file]) => existsSync(file));
const pin = pinned();
const [lockfile, manager] = found.find(([, name]) => name === pin.name) ??
  found[0] ?? ['', pin.name ?? 'npm'];
const version = (manager === pin.name && pin.version) || versionByEngines(manager);
const isModernYarn = manager === 'yarn' && !isClassic(version);
const packages = { npm: '', yarn: isModernYarn ? `@yarnpkg/cli-dist@${version}` : `yarn@${version}` };
const others = found.filter(([, name]) => name !== manager).map(([file]) => file);

console.log(BUILD_SCRIPTS.filter((name) => manifest.scripts?.[name]).join(' '));
console.log(Object.keys(manifest.devDependencies ?? {}).length > 0 || manifest.workspaces ? 'yes' : '');
console.log(isModernYarn ? 'modern-yarn' : manager);
console.log(packages[manager] ?? `${manager}@${version}`);
console.log(lockfile);
if (others.length > 0) {
  console.log(
    `Found several lockfiles. Using ${lockfile}: delete ${others.join(' and ')}, or delete ${lockfile} to use another.`,
  );
}
