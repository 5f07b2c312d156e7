import assert from 'node:assert/strict';
import {
  maskFields,
  maskOfComputed,
  maskOfValues,
  maskSource,
  submittedValues,
} from '../../../../src/systems/nomad/contents/masking';
import { maskJson } from '../../../../src/systems/shared/maskJson';
import { withDecodedFlags } from '../../../../src/systems/nomad/contents/variableFlags';

describe('Masking a Nomad job', () => {
  for (const source of [
    'env = { "A" = "hush", B: "hush" }',
    'env\n{ A = "hush" B = 4711 }',
    'env { A = "${f("}", "hush")}hush" }',
    'env { A = "$${hush" }',
    'env {\r\n A = <<E\r\n}\r\nhush\r\nE\r\n B = "hush" }',
    'env { # } hush\n A = var.a == "b" ? "hush" : "hush" }',
    'env = merge(var.a, {\n A = "hush" })',
    'env = { for k in ["hush"] :\n k => "hush" }',
    'env { DB_PASSWORD = "hush" API_KEY = 4711 }',
    'env {\r\n TOKEN = <<E\r\n}\r\nhush\r\nE\r\n }',
    'env { TOKEN = base64decode("hush") }',
    'dynamic "env" { content { A = "hush" } }',
    'locals { A = "hush" }',
    'template {\n env = true\n data = trim("A=hush") }',
    'template { data = <<E\nport: 1\ndb_password: hush hush\nE\n}',
    'config { user = "a" password = "hush" }',
    'args = ["-c", "run --token hush"]',
    '# vault_token = "hush"',
    '{"Job": {"Env":\n{"A": "${hush", "B": "hush"}, "Templates": [{"EmbeddedTmpl": "A=hush", "Envvars": true}]}}',
  ]) {
    it(`hides the secrets in ${JSON.stringify(source)}`, () => {
      const masked = maskSource(`${source}\nimage = "web"`, maskOfValues([]));
      assert.doesNotMatch(masked, /hush|4711/);
      assert.match(masked, /\nimage = "web"$/);
    });
  }

  for (const text of [
    'secret: |\n  hush',
    '- name: DB_PASSWORD\n  value: hush',
    '<password>hush</password>',
    'requirepass hush',
    'Authorization "Bearer hush"',
    'root:hush@tcp(db)',
    'curl -u admin:hush',
    'encrypt = "hush"',
    'mysql -phush',
    'bindpw hush',
    'psk=hush',
    'bob:$apr1$hush',
    'webhook: https://example.com/hush',
  ]) {
    it(`hides the secret in a template with ${JSON.stringify(text)}`, () => {
      assert.doesNotMatch(JSON.stringify(maskJson({ EmbeddedTmpl: text })), /hush/);
      const source = `template { data = <<E\n${text}\nE\n}`;
      assert.doesNotMatch(maskSource(source, maskOfValues([])), /hush/);
    });
  }

  it('hides logins in tags and arguments, and shows a template without a secret', () => {
    const Tags = ['a.basicauth.users=u:hush', 'curl -u admin:hush', 'root:hush@tcp(db)'];
    assert.doesNotMatch(JSON.stringify(maskJson({ Tags })), /hush/);
    const plain = { EmbeddedTmpl: 'listen 80;\nproxy_pass http://web:80;' };
    assert.deepEqual(maskJson(plain), plain);
  });

  it('hides defaults and locals in the job, and shows what Nomad adds', () => {
    const source = 'variable "a" { default = "hush" }\nlocals { b = "psst" }\nargs = ["go"]';
    const added = { RTarget: '>= 1.8.0', Audience: ['nomadproject.io'] };
    const mask = maskOfComputed(source, maskOfValues(['1']));
    assert.deepEqual(maskFields({ args: ['go', 'hush', 'psst'], ...added }, mask), {
      args: ['go', '********', '********'],
      ...added,
    });
  });

  it('hides the rest of a source that is cut off or nested too deeply', () => {
    for (const source of [
      'env { A = "hush',
      'env { A = <<E\nhush',
      `${'a {'.repeat(99)} b = "hush"`,
    ]) {
      assert.doesNotMatch(maskSource(source, maskOfValues([])), /hush/);
    }
  });

  it('decodes only the -var values that are still encoded', () => {
    const VariableFlags = { encoded: 'a+b%2B', used: 'c+d', plain: 'e+f=' };
    assert.deepEqual(withDecodedFlags({ VariableFlags }, { Name: 'c+d' }), {
      VariableFlags: { ...VariableFlags, encoded: 'a b+' },
    });
  });

  it('finds the values of an encoded map', () => {
    assert.ok(submittedValues({ VariableFlags: { m: '%7Ba%3D%22hush%22%7D' } }).includes('hush'));
  });

  it('finds submitted values where they were interpolated', () => {
    const values = submittedValues({
      VariableFlags: { a: 'on' },
      Variables: 'b = { c = "hu\\"sh" }\nd = <<-E\n  first\n  second\n  E\n',
    });
    const args = ['only on', 'xhu"shx', 'first\nsecond', btoa('hu"sh')];
    assert.deepEqual(maskFields({ args }, maskOfValues(values)), {
      args: ['only ********', 'x********x', '********\n********', '********'],
    });
  });
});
