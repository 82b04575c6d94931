<h1>Hello from sveltekit <a href="/form">Form</a></h1>
