import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { readTls } from '../../../../../src/systems/shared/http/tlsFiles';
import { assertFails } from '../../../core/mocks';

describe('the CA file of a connection', () => {
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-ca-'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const from = async (text: string | Uint8Array) => {
    const file = join(folder, 'ca.crt');
    await writeFile(file, text);
    return readTls({ caFile: file }, 'Thing "a"');
  };
  const [pem = ''] = rootCertificates;

  it('replaces the system’s CAs, and the server is always verified', async () => {
    assert.deepEqual(await from(pem), { rejectUnauthorized: true, ca: [pem] });
    assert.deepEqual(await readTls({}, 'Thing "a"'), { rejectUnauthorized: true });
  });

  it('is refused if it is missing, contains no certificate, or is damaged', async () => {
    const missing = readTls({ caFile: join(folder, 'none.crt') }, 'Thing "a"');
    await assertFails(missing, 'http.badCaFile', /none\.crt.* Thing "a".* can't be read/);
    await assertFails(from(''), 'http.badCaFile', /is empty/);
    await assertFails(from('-----BEGIN PRIVATE KEY-----'), 'http.badCaFile', /no certificate/);
    const lines = pem.split('\n');
    lines.splice(2, 3);
    await assertFails(from(lines.join('\n')), 'http.badCaFile', /damaged/);
  });

  it('may be saved by Windows, or be one certificate as DER', async () => {
    const { raw } = new X509Certificate(pem);
    const [ca] = [(await from(raw)).ca].flat();
    assert.deepEqual(new X509Certificate(String(ca)).raw, raw);
    assert.deepEqual((await from(`\ufeff${pem}`)).ca, [pem]);
    assert.deepEqual((await from(Buffer.from(`\ufeff${pem}`, 'utf16le'))).ca, [pem]);
  });

  it('is refused with the name of its format if it is PKCS #12 or PKCS #7', async () => {
    const pkcs12 = Buffer.from('30820a1f020103308209d506092a864886f70d010701', 'hex');
    await assertFails(from(pkcs12), 'http.badCaFile', /PKCS #12 file: .*openssl pkcs12/);
    const pkcs7 = Buffer.from('3082051f06092a864886f70d010702a0820510', 'hex');
    await assertFails(from(pkcs7), 'http.badCaFile', /PKCS #7 file: .*openssl pkcs7/);
    await assertFails(from('-----BEGIN PKCS7-----'), 'http.badCaFile', /PKCS #7/);
  });
});
