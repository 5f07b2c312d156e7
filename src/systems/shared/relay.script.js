// Passes each connection to a unix socket on to a local port. Run it with "node -e", the socket and the port.
/* global process, require */

const net = require('net');
const [socket, port] = process.argv.slice(1);
net
  .createServer((outer) => {
    const inner = net.connect({ host: '127.0.0.1', port: Number(port), noDelay: true });
    require('stream').pipeline(outer, inner, outer, () => {});
  })
  .listen(socket);
