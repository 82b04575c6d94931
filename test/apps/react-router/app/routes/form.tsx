export async function action({ request }: { request: Request }) {
  return `Saved ${(await request.formData()).get('note')}`;
}

export default function Form({ actionData }: { actionData?: string }) {
  return (
    <form method="POST">
      <input name="note" defaultValue="milk" />
      <button>Save</button>
      {actionData}
    </form>
  );
}
