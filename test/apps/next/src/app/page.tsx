export default function Home() {
  return <h1>Hello from next <a href="/form">Form</a></h1>;
}
