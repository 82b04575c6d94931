Bun.serve({ fetch: () => new Response('Hello from bun') });
