import { Hono } from 'hono';

Deno.serve(new Hono().get('/', (context) => context.text('Hello from deno')).fetch);
