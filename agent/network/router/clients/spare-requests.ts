import { SimpleRequest } from '../../../../src/network/routing/simple/simple-request.ts';

/** Each holds 5 KiB. */
const SPARES_MAX = 256;
const spares: SimpleRequest[] = [];

export function spareRequest(): SimpleRequest {
  return spares.pop() ?? new SimpleRequest();
}

export function recycle(request: SimpleRequest): void {
  if (spares.length < SPARES_MAX) spares.push(request);
}
