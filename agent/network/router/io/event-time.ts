import { performance } from 'node:perf_hooks';

const event = { isOpen: false, at: 0 };
const date = { ms: 0, readAt: -Infinity };

/** Monotonic ms. While input is being handled, this is when the input was read, which saves a dozen clock reads. */
export function eventTime(): number {
  return event.isOpen ? event.at : performance.now();
}

/** Wall-clock ms, less than 1 ms old. */
export function eventDate(): number {
  const now = eventTime();
  if (now - date.readAt >= 1) {
    date.readAt = now;
    date.ms = Date.now();
  }
  return date.ms;
}

export function beginEvent(): void {
  event.at = performance.now();
  event.isOpen = true;
}

export function endEvent(): void {
  event.isOpen = false;
}
