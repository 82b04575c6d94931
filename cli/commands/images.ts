import { shortDigest } from '../../src/lib/names/image-name.ts';
import { describeUpdates, listImages, NO_IMAGES, ONE_APP_FLAGS } from '../lib/deploys/images.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  flags: ONE_APP_FLAGS,
  async run({ api, screen, flags }) {
    const images = await listImages(api, flags.app);
    if (screen.isJson) return screen.json(images);
    if (images.length === 0) return screen.line(NO_IMAGES);
    screen.table(
      ['App', 'Image', ...(screen.isForPerson ? ['Version'] : []), 'Digest', 'Arch', 'Updates'],
      images.map((each) => [
        each.app.name,
        each.image,
        ...(screen.isForPerson ? [each.version ?? ''] : []),
        shortDigest(each.digest),
        each.arch,
        describeUpdates(each),
      ]),
    );
  },
});
