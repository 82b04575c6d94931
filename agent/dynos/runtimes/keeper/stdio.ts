import { closeSync, constants, fchownSync, openSync } from 'node:fs';
import { Socket, type OnReadOpts } from 'node:net';
import { ReadStream } from 'node:tty';
import type { Readable, Writable } from 'node:stream';
import type { Launch } from './protocol.ts';
import { SplitOutput } from './split-output.ts';
import { openPty, resizePty } from './terminal.ts';

/** Both ends of a dyno's stdio: file descriptors for the child, streams for the keeper. */
export type Stdio = {
  readonly childIn: number | 'ignore';
  readonly childOut: number;
  readonly childErr: number;
  /** stdout and stderr, merged or as attach frames. */
  readonly output: Readable;
  /** Null for dynos without a client. */
  readonly input: Writable | null;
  /** Only a terminal has a size. */
  resize?(columns: number, rows: number): void;
};

const READ_BUFFER = Buffer.allocUnsafeSlow(64 * 1024);

type TtyStdio = Extract<Launch['stdio'], { tag: 'tty' }>;

/** @param onLog receives log output; the bytes are valid only during the call */
export function openStdio({ stdio, ownUid }: Launch, onLog: (data: Buffer) => void): Stdio {
  return stdio.tag === 'tty' ? openTerminal(stdio, ownUid) : openPipes(stdio, onLog);
}

/** Call after the child has inherited its descriptors. */
export function closeChildEnds({ childIn, childOut, childErr }: Stdio): void {
  for (const fd of new Set([childOut, childErr, childIn])) if (fd !== 'ignore') closeSync(fd);
}

/**
 * Uses FIFOs, because programs such as nginx reopen /dev/stdout, which fails on the socket pairs that Node creates for
 * children. stdout and stderr share a FIFO to preserve line order, unless the client wants them separate.
 */
function openPipes(stdio: Exclude<Launch['stdio'], TtyStdio>, onLog: (data: Buffer) => void): Stdio {
  const { O_RDONLY, O_WRONLY, O_RDWR, O_NONBLOCK } = constants;
  const outReader = openSync(stdio.outPath, O_RDONLY | O_NONBLOCK);
  const childOut = openSync(stdio.outPath, O_WRONLY);
  if (stdio.tag === 'log') {
    const output = new Socket({ ...reading(outReader), onread: intoOneBuffer(onLog) });
    output.resume();
    return { childIn: 'ignore', childOut, childErr: childOut, output, input: null };
  }
  // Hold the FIFO open read-write, so that neither of the next two opens has to wait for the other.
  const both = openSync(stdio.inPath, O_RDWR);
  const childIn = openSync(stdio.inPath, O_RDONLY);
  const input = new Socket({
    fd: openSync(stdio.inPath, O_WRONLY | O_NONBLOCK),
    readable: false,
    writable: true,
  });
  closeSync(both);
  const stdout = new Socket(reading(outReader));
  if (stdio.errPath === undefined) return { childIn, childOut, childErr: childOut, output: stdout, input };
  const errReader = openSync(stdio.errPath, O_RDONLY | O_NONBLOCK);
  const childErr = openSync(stdio.errPath, O_WRONLY);
  const output = new SplitOutput(stdout, new Socket(reading(errReader)));
  return { childIn, childOut, childErr, output, input };
}

function reading(fd: number): { fd: number; readable: boolean; writable: boolean } {
  return { fd, readable: true, writable: false };
}

/** All log pipes share one read buffer to avoid allocations. Each read is fully handled before the next. */
function intoOneBuffer(onLog: (data: Buffer) => void): OnReadOpts {
  const callback = (bytes: number): boolean => {
    onLog(READ_BUFFER.subarray(0, bytes));
    return true;
  };
  return { buffer: READ_BUFFER, callback };
}

function openTerminal({ columns, rows }: TtyStdio, ownUid: number | null): Stdio {
  const { master, slave } = openPty(columns, rows);
  if (ownUid !== null) fchownSync(slave, ownUid, ownUid);
  const stream = new ReadStream(master);
  return {
    childIn: slave,
    childOut: slave,
    childErr: slave,
    output: stream,
    input: stream,
    resize: (columns, rows) => resizePty(master, columns, rows),
  };
}
