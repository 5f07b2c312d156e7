// Preloaded into npm, which does not report how much it downloads.
import { subscribe } from 'node:diagnostics_channel';
import { appendFileSync } from 'node:fs';
import process from 'node:process';

const sockets = new Set();
subscribe('http.client.response.finish', ({ response }) => sockets.add(response.socket));
process.once('exit', () => {
  const bytes = [...sockets].reduce((sum, socket) => sum + socket.bytesRead, 0);
  appendFileSync(process.env.CLUSTER_BACKUP_TEST_DOWNLOADS, `${bytes}\n`);
});
