import { get } from 'node:http';
import type { DynoId } from '../../../src/ids.ts';
import type {
  DynoAddress,
  DynoRuntimeEvent,
  Runtime,
  RuntimeEvent,
} from '../../../src/interfaces/runtime.ts';
import { eventually } from '../../helpers/eventually.ts';

type Exited = Extract<RuntimeEvent, { tag: 'exited' }>;
type Available = Extract<RuntimeEvent, { tag: 'available' }>;

/** Records a runtime's events for lookup by dyno. */
export class Recorder {
  readonly events: DynoRuntimeEvent[] = [];
  readonly availability: Available[] = [];
  /** The isolation summary after each change. */
  readonly isolations: string[] = [];

  constructor(runtime: Runtime) {
    runtime.onEvent((event) => {
      if (event.tag === 'available') this.availability.push(event);
      else if (event.tag === 'isolation') this.isolations.push(event.sentence);
      else this.events.push(event);
    });
  }

  of(dyno: DynoId): DynoRuntimeEvent[] {
    return this.events.filter((event) => event.dyno === dyno);
  }

  tags(dyno: DynoId): string[] {
    return this.of(dyno).map((event) => event.tag);
  }

  lines(dyno: DynoId): string[] {
    return this.output(dyno).map((event) => event.text);
  }

  output(dyno: DynoId): Extract<RuntimeEvent, { tag: 'output' }>[] {
    return this.of(dyno).filter((event) => event.tag === 'output');
  }

  async line(dyno: DynoId, wanted: string | RegExp, withinMs = 40_000): Promise<string> {
    const matches = (text: string): boolean =>
      typeof wanted === 'string' ? text === wanted : wanted.test(text);
    // Searching a whole flood again at each look would starve its reader.
    let seen = 0;
    const look = (): string | undefined => {
      const fresh = this.events.slice(seen).filter((event) => event.tag === 'output');
      seen = this.events.length;
      return fresh.find((event) => event.dyno === dyno && matches(event.text))?.text;
    };
    return await eventually(look, { withinMs });
  }

  /** Waits until the dyno is listening. Returns its address, or null if it has no port. */
  async listening(dyno: DynoId, withinMs = 40_000): Promise<DynoAddress | null> {
    const event = await eventually(() => this.of(dyno).find(({ tag }) => tag === 'listening'), { withinMs });
    const started = this.of(dyno).find(({ tag }) => tag === 'started');
    const hasAddress = started?.tag !== 'started' || started.address !== null;
    return hasAddress && event.tag === 'listening' ? event.address : null;
  }

  async exited(dyno: DynoId, withinMs = 40_000): Promise<Exited> {
    return await eventually(() => this.of(dyno).find((event) => event.tag === 'exited'), { withinMs });
  }
}

export function urlOf(address: DynoAddress | null): string {
  if (address === null) throw new Error('Expected a dyno with an address');
  const host = address.host.includes(':') ? `[${address.host}]` : address.host;
  return `http://${host}:${address.port}/`;
}

/** Also takes a link-local address, whose zone does not fit in a URL. */
export function statusAt(address: DynoAddress | null): Promise<number | undefined> {
  if (address === null) throw new Error('Expected a dyno with an address');
  return new Promise((resolve, reject) => {
    get({ ...address, agent: false }, (answer) => resolve(answer.resume().statusCode)).on('error', reject);
  });
}
