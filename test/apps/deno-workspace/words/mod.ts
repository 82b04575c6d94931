import escape from 'escape';

export const greeting: string = escape('Hello from deno-workspace');
