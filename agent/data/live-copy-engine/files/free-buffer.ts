/** Frees all the memory behind `data` now, because an idle thread seldom collects garbage. */
export function freeBuffer(data: Uint8Array): void {
  (data.buffer as ArrayBuffer).transfer(0);
}
