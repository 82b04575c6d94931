import type { ImageCheckResource, ImageResource } from '../../src/api/deploys/image.ts';
import { listImages, NO_IMAGES, ONE_APP_FLAGS } from '../lib/deploys/images.ts';
import { ApiError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

type Checked = ImageCheckResource | (ImageResource & { readonly status: 'failed'; readonly error: string });

const STATUSES: Readonly<Record<Checked['status'], string>> = {
  current: 'up to date',
  available: 'update available',
  held: 'update held: it was rolled back or has not gone live',
  pinned: 'pinned to a digest',
  failed: 'check failed',
};

export default defineCommand({
  flags: ONE_APP_FLAGS,
  details:
    'Asks the registries what each tag points to now, and changes nothing. Exits with status 1 if a check fails.',
  async run({ api, screen, flags }) {
    const checked: Checked[] = [];
    for (const image of await listImages(api, flags.app)) {
      try {
        checked.push(await api.get(`/kith/apps/${image.app.id}/image/latest`));
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        screen.warn(`${image.app.name}: ${[error.message, error.hint].filter(Boolean).join('. ')}`);
        checked.push({ ...image, status: 'failed', error: error.message });
      }
    }
    if (screen.isJson) screen.json(checked);
    else if (checked.length === 0) screen.line(NO_IMAGES);
    else
      screen.table(
        ['App', 'Image', 'Status'],
        checked.map(({ app, image, status }) => [app.name, image, STATUSES[status]]),
      );
    for (const { app, image, status } of checked) {
      if (status === 'available') screen.note(`To update: kith deploy ${image} -a ${app.name}`);
    }
    return checked.some(({ status }) => status === 'failed') ? 1 : 0;
  },
});
