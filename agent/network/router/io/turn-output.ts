import { ByteWriter } from '../../../../src/network/routing/http1/byte-writer.ts';

/** When it is full, everything leaves early. */
const OUTPUT_BYTES = 128 * 1024;
/** The small writes of all connections in this turn of the event loop. */
export const OUTPUT = new ByteWriter(OUTPUT_BYTES);

type Owner = { flush(): void };

const unflushed: Owner[] = [];
const turn = { isScheduled: false, flushed: 0 };

/** One connection's range in `OUTPUT`. The owner's `flush` sends it and sets `length` to 0. */
export class TurnOutput {
  start = 0;
  length = 0;

  /** Makes the range longer. The caller must then add exactly `bytes` to the result. */
  extend(bytes: number, owner: Owner): ByteWriter {
    if (OUTPUT.length + this.length + bytes > OUTPUT_BYTES) flushAll();
    const end = OUTPUT.length;
    if (this.length === 0) {
      this.start = end;
      unflushed.push(owner);
      if (!turn.isScheduled) setImmediate(endTurn);
      turn.isScheduled = true;
    } else if (this.start + this.length !== end) {
      OUTPUT.addPart(OUTPUT, this.start, this.start + this.length);
      this.start = end;
    }
    this.length += bytes;
    return OUTPUT;
  }
}

function endTurn(): void {
  flushAll();
  turn.isScheduled = false;
}

/** If a flush causes further writes, the loop includes them. They may call this again, so the position is shared. */
function flushAll(): void {
  while (turn.flushed < unflushed.length) unflushed[turn.flushed++]?.flush();
  turn.flushed = 0;
  unflushed.length = 0;
  OUTPUT.length = 0;
}
