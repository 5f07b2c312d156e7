// Joins its input and output with a task of the relay, over TLS. It runs in the gateway, which has the key.
// Run it with "node -e", the task's address and port, and the seconds for which it tries to connect.
/* global console, process, require, setTimeout, clearTimeout */

const [host, port, seconds] = process.argv.slice(1);
const psk = require('fs').readFileSync('/run/secrets/key');
let problem = 'no response';

function fail(reason) {
  console.error(reason);
  process.exit(1);
}

const deadline = setTimeout(() => fail(problem), Number(seconds) * 1000);

function connect() {
  const task = require('tls').connect({
    host,
    port: Number(port),
    minVersion: 'TLSv1.3',
    ciphers: 'TLS_AES_128_GCM_SHA256',
    ALPNProtocols: ['h2'],
    pskCallback: () => ({ psk, identity: 'gateway' }),
    // Only a peer that shows a certificate instead of the key gets this far.
    checkServerIdentity: () => new Error('the peer does not have the key'),
  });
  // A new task does not listen at once, and its address takes a moment to reach the other nodes.
  const tryAgain = (error) => {
    problem = error.code ?? error.message;
    setTimeout(connect, 100);
  };
  task.once('error', tryAgain);
  task.once('secureConnect', () => {
    clearTimeout(deadline);
    task.off('error', tryAgain).setNoDelay();
    task.on('error', (error) => fail(error.message));
    task.on('close', () => process.exit());
    process.stdin.on('end', () => process.exit());
    process.stdin.pipe(task).pipe(process.stdout);
  });
}

connect();
