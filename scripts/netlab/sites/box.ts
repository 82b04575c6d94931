import { RESET_KERNEL } from '../network.ts';
import { LabHost } from '../host.ts';
import { runIn, type Segment } from './segment.ts';

export type Kit = { readonly env?: Readonly<Record<string, string>>; readonly hasDocker?: boolean };

/** A host on one of the lab's networks. */
export class Box extends LabHost {
  readonly address: string;
  readonly #segment: Segment;
  readonly #number: number;

  constructor(index: number, root: string, network: string, segment: Segment, number: number, kit: Kit) {
    super(index, root, network, kit.env, kit.hasDocker);
    this.address = segment.address(number);
    this.#segment = segment;
    this.#number = number;
  }

  /** The disk loses its cache, and the host resets no connection. */
  async cutPower(): Promise<void> {
    await this.#segment.setCable(this.#number, 'down');
    this.powerOff();
    await this.disk.loseCache();
    await runIn(this.network, 'sh', '-ec', RESET_KERNEL);
  }

  async boot(...args: readonly string[]): Promise<void> {
    await this.#segment.setCable(this.#number, 'up');
    await this.start(args);
  }

  /** Runs a command that prints an invite. */
  async invite(...args: readonly string[]): Promise<string> {
    return (await this.kith(...args)).split(/\s/).at(-1) ?? '';
  }
}
