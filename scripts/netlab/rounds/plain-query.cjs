const dgram = require('node:dgram');
const { encode, decode } = require('dns-packet');
const socket = dgram.createSocket('udp4', (bytes) => {
  console.log(decode(bytes).answers[0].data);
  process.exit();
});
socket.send(encode({ questions: [{ name: '@NAME@', type: 'A' }] }), 5353, '224.0.0.251');
setTimeout(process.exit, 5000);
