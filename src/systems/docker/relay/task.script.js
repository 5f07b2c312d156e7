// The relay's task on one node. Each HTTP/2 stream of a peer that has the key is a connection to the node's engine.
// Run it with "node -e", the port, the seconds without a ping after which it ends, and perhaps the nodes' addresses.
/* global process, require, setTimeout */

const [port, leaseSeconds] = process.argv.slice(1).map(Number);
const addresses = process.argv.slice(3);
const key = require('fs').readFileSync('/run/secrets/key');
const lease = setTimeout(() => process.exit(), leaseSeconds * 1000);
const WINDOW_BYTES = 2 * 1024 * 1024;
const SESSION_WINDOW_BYTES = 2 ** 30;

// It has no certificate, so only the key can complete a handshake.
const server = require('http2').createSecureServer({
  minVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256',
  pskCallback: () => key,
  maxSessionMemory: 256,
  settings: { initialWindowSize: WINDOW_BYTES },
});

server.on('session', (session) => {
  session.setLocalWindowSize(SESSION_WINDOW_BYTES);
  session.on('ping', () => lease.refresh());
});

server.on('stream', (stream) => {
  const engine = require('net').connect({ path: '/engine.sock', allowHalfOpen: true });
  let outcome = 'complete';
  stream.respond({}, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ outcome }));
  stream.on('error', () => engine.destroy());
  stream.on('close', () => engine.destroy());
  engine.on('error', (error) => {
    if (!engine.readableEnded) outcome = error.message;
    stream.unpipe().resume().end();
  });
  stream.pipe(engine).pipe(stream);
});

process.on('SIGTERM', () => process.exit());
// On its node's own network, it stays off the public addresses. A node behind NAT has none of the given ones.
const interfaces = Object.values(require('os').networkInterfaces()).flat();
const own = interfaces.find(({ address }) => addresses.includes(address));
server.listen(port, own?.address ?? '0.0.0.0');
