import { PlatformError } from '../../errors.ts';

/** A container that may have the only copy of some data cannot be read. No retry helps, so its owner must decide. */
export class DamagedContainer extends PlatformError {
  /** @param id as `docker ps` shows it */
  constructor(id: string, path: string, cause: unknown) {
    const message =
      `Docker cannot open the container ${id}, which may have the only copy of "${path}", so Kith keeps it. ` +
      `Save what you can with \`docker cp ${id}:${path} .\`. To start the app without it, run \`docker rm ${id}\``;
    super('unavailable', message, { cause });
  }
}
