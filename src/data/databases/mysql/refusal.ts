import { PlatformError } from '../../../errors.ts';

export function refusal(message: string, hint: string): PlatformError {
  return new PlatformError('invalid_params', message, { hint });
}

export function cutOff(evidence: string, hint: string = 'Export or copy it again'): PlatformError {
  return refusal(`The dump is cut off: ${evidence}`, hint);
}

export function noTables(): PlatformError {
  return refusal(
    'The dump creates no tables',
    'Nothing was changed. Create a dump with `mysqldump DATABASE`',
  );
}

export function postgresDump(): PlatformError {
  return refusal(
    'The file is a dump of PostgreSQL, not of MySQL',
    'Load it with `kith pg:backups:restore FILE -a APP`, or plain SQL with `kith pg:psql -f FILE -a APP`',
  );
}

export function clientCommand(line: number, command: string): PlatformError {
  return refusal(
    `Line ${line} has "${command}", which is a command of the client, and not SQL`,
    'Remove that line. If it reads another file, put that SQL in its place',
  );
}
