/*
 * Tables travel from the agent to the router, and on to its workers and its predecessor. Each of these connections
 * carries a table whole once, and then only its changes. A connection loses and reorders nothing, and a new one starts
 * afresh, so both ends always have the same base.
 */
import { applyDelta, deltaBetween, type TableDelta } from '../../../../src/network/routing/table-delta.ts';
import { isState, type AgentMessage, type StateMessage } from './control.ts';
import { plainHosts } from '../../../../src/network/routing/hosts.ts';

/** Stands for the previous message of the kind `of`, with `changes` applied. */
export type DeltaMessage = {
  readonly t: 'delta';
  readonly of: StateMessage['t'];
  readonly changes: TableDelta;
};

export class DeltaEncoder {
  readonly #sent = new Map<string, StateMessage>();

  encode(message: AgentMessage): AgentMessage | DeltaMessage {
    if (!isState(message)) return message;
    const last = this.#sent.get(message.t);
    this.#sent.set(message.t, message);
    return last === undefined
      ? whole(message)
      : { t: 'delta', of: message.t, changes: deltaBetween(last, message) };
  }
}

export class DeltaDecoder {
  readonly #received = new Map<string, StateMessage>();

  decode(sent: AgentMessage | DeltaMessage): AgentMessage {
    const message =
      sent.t === 'delta'
        ? (applyDelta(this.#received.get(sent.of) ?? {}, sent.changes) as StateMessage)
        : sent;
    if (isState(message)) this.#received.set(message.t, message);
    return message;
  }
}

function whole(message: AgentMessage): AgentMessage {
  if (message.t !== 'table') return message;
  return { ...message, table: { ...message.table, hosts: plainHosts(message.table.hosts) } };
}
