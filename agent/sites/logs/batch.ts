import { gunzipSync, gzipSync } from 'node:zlib';
import type { LogDrainMessage } from '../../../src/monitoring/logs/drain-frame.ts';
import { BATCH_BYTES_MAX, batchShape } from '../../../src/sites/logs/log-service.ts';

export function packBatch(lines: readonly LogDrainMessage[]): Buffer {
  return gzipSync(JSON.stringify(lines, ['timeUs', 'source', 'process', 'text']));
}

/** @returns null for a batch that is damaged or too large */
export function unpackBatch(packed: Buffer): readonly LogDrainMessage[] | null {
  try {
    return batchShape.parse(JSON.parse(gunzipSync(packed, { maxOutputLength: BATCH_BYTES_MAX }).toString()));
  } catch {
    return null;
  }
}
