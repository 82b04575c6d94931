import { defineCommand } from '../lib/line/command.ts';
import { mustNameTypes } from '../lib/deploys/registry/image-names.ts';
import { releaseImages } from '../lib/deploys/registry/release-images.ts';

export default defineCommand({
  ofApp: true,
  args: { types: { is: 'rest', summary: 'process types' } },
  details:
    'Creates a release without these types, which stops their dynos. The pushed images stay in the registry.',
  examples: ['kith container:rm worker'],
  async run(context) {
    const { args, screen } = context;
    const updates = mustNameTypes(args.types).map((type) => ({ type, docker_image: null }));
    await releaseImages(
      context,
      `Removing ${args.types.join(', ')} from ${screen.app(await context.app())}`,
      updates,
    );
  },
});
