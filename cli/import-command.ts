import { extname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Command } from './lib/line/command.ts';

/** Imports a file of `cli/commands/`. In a bundle, `scripts/lib/bundle-cli.ts` replaces this module with a table. */
export function importCommand(stem: string): Promise<{ readonly default: Command }> {
  return import(
    pathToFileURL(join(import.meta.dirname, 'commands', stem + extname(import.meta.filename))).href
  );
}
