import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';

/** The environment in which `ssh` reaches the stand-in, `bin/dokku`. */
export function standInEnv(root: string): Record<string, string> {
  return { DOKKU_ROOT: root, PATH: [join(import.meta.dirname, 'bin'), process.env['PATH']].join(delimiter) };
}

/** Formats a report as `ReportSingleApp` in Dokku's plugins/common does. */
export function report(values: Readonly<Record<string, string>>): string {
  const rows = Object.entries(values).map(([label, value]) => `       ${`${label}:`.padEnd(31)}${value}\n`);
  return `=====> app information\n${rows.join('')}`;
}

/** Sets the output of commands for an app or a service. */
export async function answer(dir: string, outputs: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, output] of Object.entries(outputs)) {
    await mkdir(dirname(join(dir, name)), { recursive: true });
    await writeFile(join(dir, name), output);
  }
}

export const PLAIN_APP = {
  'config:export': '{}',
  'ps:scale': '-----> Scaling for app\nproctype: qty\n--------: ---\nrelease: 0\nweb:  1\n',
  'storage:list': '-----> app volume bind-mounts:\n',
  'git:report': report({ 'Git computed deploy branch': 'main', 'Git deploy branch': 'main' }),
};
