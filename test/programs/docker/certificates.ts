import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureDebianPackage } from '../debian';
import type { Log } from '../log';
import { run } from '../processes';

/** Certificates in the layout of Docker's clients: a folder with `ca.pem`, `cert.pem` and `key.pem`. */
export interface EngineCertificates {
  folder: string;
  caFile: string;
  certFile: string;
  keyFile: string;
  /** An unrelated CA that signed none of these certificates. */
  otherCaFile: string;
  /** The engine's own certificate. */
  server: { certFile: string; keyFile: string };
}

/**
 * Creates a CA, a server certificate and a client certificate with openssl. `names` are the server's, such as
 * `IP:127.0.0.1`.
 */
export async function makeEngineCertificates(
  parent: string,
  names: readonly string[],
  log: Log,
): Promise<EngineCertificates> {
  const openssl = await ensureDebianPackage('openssl', 'openssl', log);
  const folder = join(parent, 'tls');
  const serverFolder = join(parent, 'tls-server');
  await mkdir(folder);
  await mkdir(serverFolder);
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  const createCa = (name: string, file: string, keyFile: string): Promise<string> =>
    run(openssl, [
      'req',
      '-x509',
      ...key,
      '-days',
      '2',
      '-subj',
      `/CN=${name}`,
      '-out',
      file,
      '-keyout',
      keyFile,
    ]);
  const caFile = join(folder, 'ca.pem');
  const caKey = join(serverFolder, 'ca-key.pem');
  const otherCaFile = join(serverFolder, 'other-ca.pem');
  await createCa('Engines of the tests', caFile, caKey);
  await createCa('Somebody else', otherCaFile, join(serverFolder, 'other-ca-key.pem'));

  const sign = async (name: string, extensions: string, file: string, keyFile: string) => {
    const request = join(serverFolder, `${name}.csr`);
    const extensionFile = join(serverFolder, `${name}.ext`);
    await writeFile(extensionFile, extensions);
    await run(openssl, [
      'req',
      ...key,
      '-subj',
      `/CN=${name}`,
      '-out',
      request,
      '-keyout',
      keyFile,
    ]);
    await run(openssl, [
      'x509',
      '-req',
      '-in',
      request,
      '-CA',
      caFile,
      '-CAkey',
      caKey,
      '-CAcreateserial',
      '-days',
      '2',
      '-extfile',
      extensionFile,
      '-out',
      file,
    ]);
  };
  const server = {
    certFile: join(serverFolder, 'cert.pem'),
    keyFile: join(serverFolder, 'key.pem'),
  };
  await sign(
    'engine',
    `extendedKeyUsage=serverAuth\nsubjectAltName=${names.join(',')}\n`,
    server.certFile,
    server.keyFile,
  );
  const certFile = join(folder, 'cert.pem');
  const keyFile = join(folder, 'key.pem');
  await sign('client', 'extendedKeyUsage=clientAuth\n', certFile, keyFile);
  return { folder, caFile, certFile, keyFile, otherCaFile, server };
}
