export default function Home() {
  return <h1>Hello from react-router <a href="/form">Form</a></h1>;
}
