import { globSync } from 'node:fs';
import { dirname, isAbsolute, join, parse, relative } from 'node:path';
import { build, type Plugin } from 'rolldown';

type Options = {
  /** Called with the path of each source file. */
  readonly beforeRead?: (path: string) => void;
  /** `folder` is `cli/bundle` in a package, and modules find their files there instead of in the checkout. */
  readonly isPackaged?: boolean;
};

/**
 * Bundles the CLI's own modules into `folder/main.cjs`, plus chunks that commands load on demand. The format is CommonJS,
 * which spares Node the start of its ES module loader.
 * @returns the packages and built-in modules that it imports
 */
export async function bundleCli(
  entry: string,
  folder: string,
  { beforeRead, isPackaged = false }: Options,
): Promise<ReadonlySet<string>> {
  const imported = new Set<string>();
  const placeOf = (path: string): string =>
    isPackaged
      ? relative(join(dirname(entry), 'bundle'), path).replace(/\.ts$/, '.js')
      : relative(folder, path);
  const sources: Plugin = {
    name: 'sources',
    load(path) {
      if (isAbsolute(path)) beforeRead?.(path);
      const { dir, name, ext } = parse(path);
      if (name !== 'import-command') return null;
      // The folder's time changes when a command's file is added.
      beforeRead?.(join(dir, 'commands'));
      return importTable(globSync(`commands/*${ext}`, { cwd: dir }));
    },
    transform: {
      filter: { code: 'import.meta' },
      handler: (code, path) => keepPaths(code, placeOf(path)),
    },
  };
  await build({
    input: { main: entry },
    cwd: dirname(dirname(entry)),
    platform: 'node',
    tsconfig: false,
    external(name) {
      if (name.startsWith('.') || isAbsolute(name)) return false;
      imported.add(name.split('/', name.startsWith('@') ? 2 : 1).join('/'));
      return true;
    },
    treeshake: { moduleSideEffects: false },
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    plugins: [sources],
    output: {
      dir: folder,
      format: 'cjs',
      strict: true,
      comments: false,
      dynamicImportInCjs: false,
      entryFileNames: '[name].cjs',
      chunkFileNames: '[name].cjs',
      codeSplitting: { groups: [{ name: 'shared', tags: ['$initial'], test: (path) => path !== entry }] },
    },
  });
  return imported;
}

/** Stands in for `cli/import-command.ts`, because the bundler follows only imports of literal paths. */
function importTable(files: readonly string[]): string {
  const entries = files.toSorted().map((file) => `"${parse(file).name}": () => import("./${file}")`);
  return `export const importCommand = (stem) => ({ ${entries.join()} })[stem]();`;
}

/** Keeps `import.meta` pointing at the module's source, from which it finds other files. */
function keepPaths(code: string, source: string): string {
  const pathTo = (path: string): string => `require('node:path').join(__dirname, ${JSON.stringify(path)})`;
  return code
    .replaceAll('import.meta.dirname', pathTo(dirname(source)))
    .replaceAll('import.meta.filename', pathTo(source))
    .replaceAll('import.meta.url', `require('node:url').pathToFileURL(${pathTo(source)}).href`);
}
