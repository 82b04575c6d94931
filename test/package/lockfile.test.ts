import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { satisfies } from 'semver';
import { expect, test } from 'vitest';

type Ranges = Readonly<Record<string, string>>;
type Locked = { readonly version: string; readonly dev?: true; readonly peerDependencies?: Ranges };

const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
  packages: Record<string, Locked>;
};
const { overrides = {} } = JSON.parse(readFileSync('package.json', 'utf8')) as { overrides?: Ranges };

function versionSeenFrom(folder: string, name: string): string | undefined {
  const found = packages[join(folder, 'node_modules', name)]?.version;
  return found ?? (folder === '.' ? undefined : versionSeenFrom(dirname(folder), name));
}

// npm 11 can lock an optional peer at a version outside its range. Settle such a conflict with `overrides`.
test("the lockfile has no peer conflict, which `npm ci` of Debian's npm 9 would reject", () => {
  const conflicts = Object.entries(packages).flatMap(([folder, { peerDependencies = {} }]) =>
    Object.entries(peerDependencies).flatMap(([name, range]) => {
      const version = versionSeenFrom(folder, name);
      const isMet = version === undefined || satisfies(version, overrides[name] ?? range);
      return isMet ? [] : [`${folder} needs ${name} ${range}, found ${version}`];
    }),
  );
  expect(conflicts).toEqual([]);
});

// The sources look for them at the top. npm would nest one whose name another package has taken there.
test('the libraries are installed at the top, at their exact versions', () => {
  const { dependencies } = JSON.parse(readFileSync('scripts/libraries/package.json', 'utf8')) as {
    dependencies: Ranges;
  };
  const found = Object.keys(dependencies).map((name) => [name, versionSeenFrom('.', name)]);
  expect(Object.fromEntries(found)).toEqual(dependencies);
});

// The build copies koffi without its binaries.
test("package.json names koffi's binary for both architectures, at koffi's version", () => {
  const version = versionSeenFrom('.', 'koffi');
  expect(JSON.parse(readFileSync('package.json', 'utf8'))).toMatchObject({
    optionalDependencies: { '@koromix/koffi-linux-arm64': version, '@koromix/koffi-linux-x64': version },
  });
});

test('`npm ci --omit=dev` keeps the packages that npm bundles', () => {
  const bundled = Object.keys(packages).filter((folder) => folder.startsWith('node_modules/npm/'));
  expect(bundled.filter((folder) => packages[folder]?.dev)).toEqual([]);
});
