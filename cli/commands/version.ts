import { resolve } from 'node:path';
import { buildOf, parseBuild } from '../../outside/build.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  async run({ screen }) {
    const build = buildOf(resolve(import.meta.dirname, '../..'));
    const { version, commit } = parseBuild(build);
    if (screen.isJson) return screen.json({ version, commit, format: FORMAT, build, node: process.version });
    // Scripts parse this line, so it stays alone on stdout.
    screen.line(`kith/${version} ${process.platform}-${process.arch} node-${process.version}`);
    screen.note(`commit ${commit ?? 'unknown'}, format ${FORMAT}, build ${build}`);
  },
});
