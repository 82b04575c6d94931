import type { ComponentLogger, Logger } from '@libp2p/interface';

const ignore = (): void => {};
const SILENT: Logger = Object.assign((): void => {}, {
  error: ignore,
  trace: ignore,
  enabled: false,
  newScope: (): Logger => SILENT,
});

/** libp2p's default builds three loggers for every connection and stream, although only `DEBUG` turns them on. */
export const SILENT_LOGGER: ComponentLogger = { forComponent: () => SILENT };
