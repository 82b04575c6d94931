import { ENGINES } from '../../src/lib/databases/engines.ts';
import { findPlace } from '../lib/data/databases/databases.ts';
import { runMysql, runMysqlFile } from '../lib/data/databases/mysql-shell.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name, attachment name or process type' } },
  flags: {
    command: { kind: 'list', short: 'c', value: 'SQL', summary: 'run this SQL and exit' },
    file: { kind: 'list', short: 'f', value: 'FILE', summary: 'run this local SQL file and exit' },
  },
  details:
    'Runs `mariadb` in a one-off dyno. In an app that runs a MySQL or MariaDB image, it runs the client of that image. Unless you type the SQL, the first error ends the session with status 1. To load a dump, use `kith mysql:backups:restore`, which adapts it to the server.',
  examples: [
    'kith mysql:cli -a blog',
    "kith mysql:cli -a blog -c 'SELECT count(*) FROM wp_posts'",
    'kith mysql:cli -a blog -f changes.sql',
  ],
  async run(context) {
    const { command: commands, file: files } = context.flags;
    const [file] = files;
    if (file !== undefined && commands.length + files.length > 1)
      throw new UsageError('Expected either -c or one -f', 'Put all the SQL into one file');
    const place = await findPlace(context, ENGINES.mysql, context.args.addon);
    if (file !== undefined) return runMysqlFile(context, place, file);
    // The line break ends a comment.
    return runMysql(context, place, { args: commands.length === 0 ? [] : ['-e', commands.join('\n;')] });
  },
});
