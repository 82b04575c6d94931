import { formatPrice } from '../lib/data/addons.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { service: { is: 'required', summary: 'see `kith addons:services`' } },
  async run({ api, screen, args }) {
    const path = `/addon-services/${encodeURIComponent(args.service)}/plans` as const;
    const plans = await api.get(path);
    if (screen.isJson) return screen.json(plans);
    screen.table(
      ['', 'PLAN', 'NAME', 'PRICE'],
      plans.map((plan) => [
        plan.default ? 'default' : '',
        screen.paint.cyan(plan.name),
        plan.human_name,
        formatPrice(plan.price.cents),
      ]),
    );
  },
});
