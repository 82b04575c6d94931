export const actions = {
  default: async ({ request }) => ({ answer: `Saved ${(await request.formData()).get('note')}` }),
};
