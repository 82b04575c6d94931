import type { Config } from '@react-router/dev/config';

export default { ssr: true, allowedActionOrigins: [process.env.FORM_HOST ?? ''] } satisfies Config;
