<script>
  let { form } = $props();
</script>

<form method="POST"><input name="note" value="milk" /><button>Save</button></form>
{form?.answer}
