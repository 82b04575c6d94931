import type { Socket } from 'node:net';
import { rawDyno, type TestDyno } from './dynos.ts';

/** What a dyno does once it has a request's head. */
export type Script = (socket: Socket) => void;

/** A dyno that runs a script on the raw socket for each path, and counts requests per path. */
export type ScriptedDyno = TestDyno & {
  /** Registers a script and returns its path. */
  on(script: Script): string;
  asked(path: string): number;
};

export async function scriptedDyno(): Promise<ScriptedDyno> {
  const scripts = new Map<string, Script>();
  const counts = new Map<string, number>();
  const dyno = await rawDyno((socket) => {
    let head = '';
    const onData = (data: Buffer): void => {
      head += data.toString('latin1');
      if (!head.includes('\r\n\r\n')) return;
      socket.off('data', onData);
      socket.pause();
      const path = head.split(' ')[1] ?? '';
      counts.set(path, (counts.get(path) ?? 0) + 1);
      scripts.get(path)?.(socket);
    };
    socket.on('data', onData);
  });
  return {
    ...dyno,
    on(script) {
      const path = `/${scripts.size}`;
      scripts.set(path, script);
      return path;
    },
    asked: (path) => counts.get(path) ?? 0,
  };
}
