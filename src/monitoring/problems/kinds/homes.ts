import type { Description, Given, Kinds } from '../problem-types.ts';

export const HOME_KINDS = {
  data_away: {
    subject: 'app',
    severity: 'info',
    describe: ({
      data,
      at,
      home,
      why,
      command,
    }: Given<'app' | 'data' | 'at' | 'home' | 'why' | 'command'>): Description => ({
      what: `${data} is on "${at}", away from its home "${home}"`,
      why,
      hint: `It returns by itself once it can. To make "${at}" its home, run \`${command}\``,
    }),
  },
} as const satisfies Kinds;
