import { greeting } from '@shop/words';

export default { fetch: () => new Response(greeting) };
