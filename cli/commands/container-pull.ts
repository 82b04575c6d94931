import { defineCommand } from '../lib/line/command.ts';
import { docker } from '../lib/deploys/registry/docker.ts';
import { imagePrefix, mustNameTypes, parseTypeTag, TYPES_ARG } from '../lib/deploys/registry/image-names.ts';

export default defineCommand({
  ofApp: true,
  args: { types: TYPES_ARG },
  examples: ['kith container:pull web', 'kith container:pull web:v2 worker'],
  async run(context) {
    const wanted = mustNameTypes(context.args.types).map(parseTypeTag);
    const prefix = await imagePrefix(context);
    const pulls = wanted.map(({ type, tag }) => ({ type, tag, image: `${prefix}/${type}:${tag}` }));
    for (const { image } of pulls) await docker(context, ['pull', image]);
    if (context.screen.isJson) context.screen.json(pulls);
  },
});
