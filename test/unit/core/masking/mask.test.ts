import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { maskedTexts } from '../../../../src/core/contents/changeTexts';
import { maskBytes, maskText, StreamMasker } from '../../../../src/core/masking/mask';
import { isSecretFile, secrecyOfPath } from '../../../../src/core/masking/names';
import { hasPrivateKey } from '../../../../src/core/masking/shapes';
import { encodeText } from '../../../../src/core/util/textEncoding';
import { HARMLESS, PLANTED } from '../../../support/plantedSecrets';

const plain = (marked: string) => marked.replace(/[«»]/g, '');
const masked = (marked: string) => marked.replace(/«[^»]*»/g, '********');

describe('The masker', () => {
  for (const marked of PLANTED) {
    it(`masks only the secret in ${JSON.stringify(marked)}`, () => {
      assert.equal(maskText(plain(marked)), masked(marked));
      assert.equal(maskText(masked(marked)), masked(marked));
      const nested = (text: string) => JSON.stringify([JSON.stringify({ a: text })]);
      assert.equal(maskText(nested(plain(marked))), nested(masked(marked)));
    });
  }

  for (const text of HARMLESS) {
    it(`leaves ${JSON.stringify(text)} as it is`, () => {
      assert.equal(maskText(text), text);
      assert.equal(maskText(JSON.stringify({ text })), JSON.stringify({ text }));
    });
  }

  it('keeps JSON valid', async () => {
    assert.equal(maskText('{"password": 4711}'), '{"password": "********"}');
    const pieces = [...PLANTED.flatMap((text) => plain(text).split(/(?=[\s:=@"'])/))];
    const signs = [...'"\'\\\n ,:={}[]#', 'password', 'tokens', 'value', '--token', '-a', '-p'];
    const piece = fc.oneof(fc.constantFrom(...pieces), fc.constantFrom(...signs));
    const text = fc.array(piece, { maxLength: 4 }).map((all) => all.join(''));
    const json = fc.jsonValue({ stringUnit: text, maxDepth: 3 });
    await fc.assert(
      fc.property(fc.array(json), fc.constantFrom(0, 2), (value, indent) => {
        JSON.parse(maskText(JSON.stringify(value, null, indent)));
      }),
      { numRuns: 1000 },
    );
  });

  it('keeps all other bytes, and masks characters of several bytes as a whole', () => {
    const around = (text: string) => Buffer.concat([Buffer.from([0xff, 0x0a]), Buffer.from(text)]);
    assert.deepEqual(maskBytes(around('ä --password àb ü')), around('ä --password ******** ü'));
    const harmless = around('ä');
    assert.equal(maskBytes(harmless), harmless);
  });

  for (const mark of ['utf-16le', 'utf-16be'] as const) {
    const encoded = (text: string) => encodeText({ text, mark });

    it(`masks ${mark} with a byte-order mark, and keeps the encoding`, () => {
      for (const marked of [...PLANTED, `${'\n'.repeat((1 << 20) - 12)}password=«hush€»\n😀`])
        assert.ok(maskBytes(encoded(plain(marked))).equals(encoded(masked(marked))), marked.trim());
      for (const bytes of HARMLESS.map(encoded)) assert.equal(maskBytes(bytes), bytes);
    });

    it(`masks what another program has appended to ${mark}`, () => {
      const file = (value: string) =>
        Buffer.concat([encoded(`pwd=${value}\n`), Buffer.from(`\npwd=${value}\n`)]);
      assert.deepEqual(maskBytes(file('hush')), file('********'));
    });

    it(`finds secrets in the Base64 of ${mark}, and private keys`, () => {
      const field = (text: string) => `{"Data": "${encoded(text).toString('base64')}"}`;
      assert.equal(maskText(field('PASSWORD=hush')), '{"Data": "********"}');
      assert.equal(maskText(field('MODE=fast')), field('MODE=fast'));
      assert.ok(hasPrivateKey(encoded('-----BEGIN PRIVATE KEY-----\nhush\n')));
    });
  }

  it('masks a secret on the border of two windows', () => {
    for (const shift of [0, 5, 9, 12, 15]) {
      const start = '\n'.repeat((1 << 20) - shift);
      const end = '\n'.repeat(1 << 16);
      const bytes = Buffer.from(`${start}password=hunter2${end}`);
      const parts: Buffer[] = [];
      const masker = new StreamMasker((part) => parts.push(part));
      for (let at = 0; at < bytes.length; at += 70_001)
        masker.push(bytes.subarray(at, at + 70_001));
      masker.end();
      assert.equal(parts.join('').trim(), 'password=********');
    }
  });

  it('needs linear time for hostile text', function () {
    this.timeout(300_000);
    const cpuMs = (text: string) => {
      const start = process.cpuUsage();
      maskText(text);
      return process.cpuUsage(start).user / 1000;
    };
    const starts = PLANTED.map((text) => text.slice(0, text.indexOf('«')).slice(-40));
    const units = ['"', '\\"key', 'key=', 'key', "key='", '//a:', 'token: [', 'token: {', '@', ' '];
    const more = [
      'token:\n ',
      'token: a(b) ',
      'eyJ',
      'pass ',
      'mysql -',
      '{{',
      '"key" ',
      'Bearer ',
    ];
    for (const unit of new Set([...starts, ...units, ...more].filter(Boolean))) {
      for (const start of ['', 'password: ["']) {
        const ms = cpuMs(`${start}${unit.repeat(100_000 / unit.length)}@`);
        // With a square, this takes seconds.
        assert.ok(ms < 500, `${JSON.stringify(start + unit)}: ${ms} ms`);
      }
    }
  });

  it('knows the paths of secret keys and files', () => {
    const secret = ['kv/webhook-signing-key', 'kv/encryption_key', 'kv/masterKey', 'kv/ssh-keys/a'];
    const others = ['kv/sort-key', 'kv/keyboard', 'kv/signing/url', 'kv/token_ttl'];
    assert.deepEqual([...secret, ...others].filter(secrecyOfPath), secret);
    const files = ['v/db_password.txt', 'v/token', 'v/site.key', 'v/.pgpass'];
    const all = [...files, 'v/passwd', 'v/password.html', 'v/secrets/readme'];
    assert.deepEqual(
      all.filter((path) => isSecretFile(path, 9)),
      files,
    );
  });

  it('shows a changed secret as a change, also next to another change', () => {
    const after = (text: string) => maskedTexts('url=pg://a:old@db1\n', text)[1];
    assert.match(after('url=pg://a:new@db1\n'), /\*@db1\n\(changed; the difference is masked\)/);
    assert.match(after('url=pg://a:new@db2\n'), /\*@db2\n\(the masked secrets differ too\)/);
    assert.equal(after('url=pg://a:old@db2\n'), 'url=pg://a:********@db2\n');
  });
});
