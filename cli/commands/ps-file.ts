import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { FILE_BYTES_MAX } from '../../src/ledger/containers/container-types.ts';
import { changeContainer } from '../lib/dynos/containers.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { warnOfUnknownType } from '../lib/dynos/unknown-type.ts';

const LIMIT = `${FILE_BYTES_MAX / 1024} KiB`;

export default defineCommand({
  ofApp: true,
  args: {
    type: { is: 'required', summary: 'process type, such as web' },
    file: { is: 'required', summary: `local file of up to ${LIMIT}` },
    path: { is: 'required', summary: 'absolute path in the container' },
  },
  flags: {
    mode: { value: 'OCTAL', summary: 'permissions (default: 444, or 555 for a program)' },
    owner: { value: 'UID:GID', summary: 'owner in the container (default: 0:0)' },
  },
  details: 'Stores an encrypted copy and mounts it read-only. Run the command again after editing the file.',
  examples: ['kith ps:file web nginx.conf /etc/nginx/nginx.conf'],
  async run(context) {
    const { args, flags } = context;
    const local = resolve(context.world.cwd, args.file);
    const found = statSync(local, { throwIfNoEntry: false });
    if (found?.isFile() !== true) throw new UsageError(`"${args.file}" is not a file`);
    if (found.size > FILE_BYTES_MAX)
      throw new UsageError(
        `"${args.file}" has ${found.size} bytes, and the limit is ${LIMIT}. Put it on a volume`,
      );
    const { mode = (found.mode & 0o100) === 0 ? '444' : '555', owner = '0:0' } = flags;
    if (!/^0?[0-7]{3}$/.test(mode)) throw new UsageError(`Expected a mode such as 440, got "${mode}"`);
    if (!/^\d+(:\d+)?$/.test(owner))
      throw new UsageError(`Expected an owner such as 999:999, got "${owner}"`);
    const [uid, gid = uid] = owner.split(':').map(Number);
    const file = { content: readFileSync(local, 'base64'), mode: parseInt(mode, 8), uid, gid };
    await changeContainer(context, await context.app(), args.type, { files: { [args.path]: file } });
    await warnOfUnknownType(context, args.type);
  },
});
