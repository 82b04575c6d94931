import { defineCommand } from '../lib/line/command.ts';
import { parseTypeTag } from '../lib/deploys/registry/image-names.ts';

export default defineCommand({
  ofApp: true,
  args: { image: { is: 'required', summary: 'TYPE:TAG, as in container:tags' } },
  details: 'Releases of the image keep running, and you can still roll back to them.',
  examples: ['kith container:untag web:v2'],
  async run(context) {
    const { api, args, screen } = context;
    const { type, tag } = parseTypeTag(args.image);
    const path = `/kith${await context.appPath(`/registry/tags/${type}:${tag}`)}` as const;
    await screen.finalStep(`Removing the tag ${type}:${tag}`, () => api.delete(path));
  },
});
