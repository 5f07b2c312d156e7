import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { isAtLeast } from '../../core/util/versions';
import { runProgram } from '../../host/programs/runProgram';
import { lastOutputLine } from '../shared/rehearsalProgram';
import { consulErrors } from './errors';

/**
 * Makes keys that close the ports of a server to other accounts of this machine. A Unix socket would protect only the
 * HTTP API: Consul always opens TCP ports for RPC and gossip, and without ACLs its RPC port answers every request.
 *
 * @param folder only this user may enter it
 * @returns the server's settings, and the TLS fields of a connection to it
 * @throws `consul.noScratch`
 */
export async function makeRehearsalKeys(
  folder: string,
  program: { version: string; env: Record<string, string> },
  signal: AbortSignal,
) {
  const options = { cwd: folder, env: program.env, signal, timeoutMs: 60_000 };
  for (const args of ['tls ca create', 'tls cert create -server']) {
    const { stderr, failure } = await runProgram('consul', args.split(' '), options);
    if (failure === undefined) continue;
    throw consulErrors.noScratch({
      message: `Other accounts could read the Consul of a rehearsal, because "consul tls" made no certificates for it: ${lastOutputLine(stderr) || `it ${failure}.`}`,
    });
  }
  const caFile = join(folder, 'consul-agent-ca.pem');
  const clientCert = join(folder, 'dc1-server-consul-0.pem');
  const clientKey = join(folder, 'dc1-server-consul-0-key.pem');
  const tls = {
    ca_file: caFile,
    cert_file: clientCert,
    key_file: clientKey,
    verify_incoming: true,
    verify_outgoing: true,
  };
  return {
    settings: {
      encrypt: randomBytes(32).toString('base64'),
      ...(isAtLeast(program.version, '1.12') ? { tls: { defaults: tls } } : tls),
    },
    // The server's certificate is also valid for clients.
    connection: { caFile, clientCert, clientKey },
  };
}
