export const DISK_FAULTS = ['disk_full', 'disk_read_only', 'disk_failing', 'disk_hung'] as const;
export const HOST_FAULTS = [...DISK_FAULTS, 'peer_not_alive', 'runtime_down'] as const;

export function andMore(count: number): string {
  return count > 0 ? ` and ${count} more` : '';
}
