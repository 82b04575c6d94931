import type { Access, Clients } from '../../netlab/databases/clients.ts';

/** A primary and a follower on two of three hosts, under Kith or Patroni. Hosts go by their index. */
export type Contender = AsyncDisposable & {
  readonly clients: Clients;
  /** Starts writers on every host. Their names begin with the host's name. */
  startWriters(): void;
  /** Waits until the database would survive the loss of a host. @returns the primary's host */
  ready(): Promise<number>;
  /** How a client on the primary's host connects. */
  access(primary: number): Access;
  /** Cuts the power, and waits until the clients on the other hosts write again. */
  cutPower(host: number): Promise<void>;
  restorePower(host: number): Promise<void>;
  saveLogs?(to: string): Promise<void>;
};
