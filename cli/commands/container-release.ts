import { RELEASE_TYPE } from '../../src/ledger/releases/release-status.ts';
import { defineCommand } from '../lib/line/command.ts';
import { mustNameTypes, parseTypeTag, TYPES_ARG } from '../lib/deploys/registry/image-names.ts';
import { releaseImages } from '../lib/deploys/registry/release-images.ts';

export default defineCommand({
  ofApp: true,
  args: { types: TYPES_ARG },
  details:
    'Each type runs the CMD of its image. Other types keep their images, but types from a buildpack are removed. The type "release" runs once before each release goes live.',
  examples: ['kith container:release web', 'kith container:release web:v2 worker release'],
  async run(context) {
    const { api, args, screen } = context;
    const wanted = mustNameTypes(args.types).map(parseTypeTag);
    const app = await context.app();
    const updates = wanted.map(({ type, tag }) => ({ type, docker_image: tag }));
    await releaseImages(context, `Releasing ${args.types.join(', ')} to ${screen.app(app)}`, updates);
    if (screen.isJson) return;
    const formation = await api.get(await context.appPath('/formation'));
    for (const { type, quantity } of formation) {
      if (quantity === 0 && type !== RELEASE_TYPE && wanted.some((each) => each.type === type))
        screen.note(`${type} has no dynos. To start one, run: kith ps:scale ${type}=1 -a ${app}`);
    }
  },
});
