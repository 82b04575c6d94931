import { Socket } from 'node:net';
import { answeringLookup } from './dial.ts';

/** A socket for the PostgreSQL driver, which has no option for a lookup. It calls `connect(port, host)` or `connect(path)`. */
export class AnsweringSocket extends Socket {
  override connect(portOrPath: unknown, host?: unknown): this {
    if (typeof host !== 'string') return super.connect(String(portOrPath));
    const port = Number(portOrPath);
    return super.connect({ port, host, lookup: answeringLookup(port) });
  }
}
