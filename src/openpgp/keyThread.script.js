// The thread of preparedKeys.ts. For each block, it sends the SHA-256 of its repetitions up to a length.
/* global require */

const { createHash } = require('node:crypto');
const { parentPort, workerData } = require('node:worker_threads');

for (const { block, bytes } of workerData) {
  const hash = createHash('sha256');
  for (let left = bytes; left > 0; left -= block.length) hash.update(block.subarray(0, left));
  parentPort.postMessage(hash.digest());
}
