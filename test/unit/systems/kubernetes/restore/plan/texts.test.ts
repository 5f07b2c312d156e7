import assert from 'node:assert/strict';
import { reasonOf } from '../../../../../../src/systems/kubernetes/api/responses';
import { differencesOf } from '../../../../../../src/systems/kubernetes/cluster/differences';
import { maskedResponse } from '../../../../../../src/systems/kubernetes/cluster/maskedResponse';
import { planLines } from '../../../../../../src/systems/kubernetes/restore/plan/lines';
import { stepOf } from './steps';

describe('The differences of a Kubernetes object', () => {
  const between = (kind: string, now: object | undefined, then: object) => {
    const { ref, object } = stepOf(kind, 'shop/web', { data: then });
    return differencesOf(ref, stepOf(kind, 'shop/web', now && { data: now }).object, object);
  };

  it('name the keys of a Secret, and no value', () => {
    assert.deepEqual(between('Secret', { a: 'MQ==', b: 'MQ==' }, { a: 'Mg==' }), [
      'data.a differs',
      'data.b is not in the backup',
    ]);
    assert.deepEqual(between('Secret', undefined, { a: 'Mg==' }), ['data.a is only in the backup']);
  });

  it('show the part of a long text that differs', () => {
    const dataOf = (word: string) => ({ a: `one\n${word}\nthree\n`, b: 'x'.repeat(200) + word });
    const [lines, long = ''] = between('ConfigMap', dataOf('new'), dataOf('old'));
    assert.equal(lines, 'data.a, line 2: "new" now, "old" in the backup');
    assert.match(long, /^data\.b: …x+new" now, …x+old" in the backup$/);
  });

  it('hide what looks like a password in a ConfigMap', () => {
    const dataOf = (word: string) => ({
      DB_PASSWORD: word,
      ini: `a=1\npassword=${word}`,
      yaml: `a: 1\ntoken: ${word}`,
    });
    assert.deepEqual(between('ConfigMap', dataOf('new'), dataOf('old')), [
      'data.DB_PASSWORD differs',
      'data.ini differs',
      'data.yaml differs',
    ]);
  });
});

describe('A refusal of Kubernetes', () => {
  const shown = (message: string, ...args: Parameters<typeof stepOf>) => {
    const { ref, object } = stepOf(...args);
    return reasonOf(
      maskedResponse({ status: 422, text: JSON.stringify({ message }) }, ref, [object]),
    );
  };

  it('repeats no password of a container, however long or escaped', () => {
    const tail = 'x'.repeat(600);
    const spec = { containers: [{ env: [{ name: 'PASSWORD', value: `a&b${tail}` }] }] };
    assert.equal(
      shown(`"a\\u0026b${tail}": field is immutable`, 'Pod', 'shop/web', { spec }),
      '"•••": field is immutable',
    );
  });

  it("repeats no word of a Secret, but keeps the webhook's name", () => {
    const data = { user: btoa('shop'), ini: btoa('a=1\nlogin=hunter22\n') };
    const start = 'admission webhook "shop.example.com" denied the request:';
    assert.equal(
      shown(`${start} hunter22 is weak`, 'Secret', 'shop/web', { data }),
      `${start} ••• is weak`,
    );
  });
});

describe('The note on objects that are not written', () => {
  const lineOf = (...names: string[]) => {
    const steps = names.map((name) => ({ ...stepOf('ConfigMap', `shop/${name}`), action: 'omit' }));
    return planLines({ steps } as never)[0];
  };
  const detailOf = (...names: string[]) => lineOf(...names)?.detail ?? '';

  it('says that they need no restore', () => {
    assert.equal(lineOf('a')?.title, '1 object needs no restore');
    assert.equal(lineOf('a', 'b')?.title, '2 objects need no restore');
  });

  it('names a few objects, and the kinds of many', () => {
    assert.match(
      detailOf('kube-root-ca.crt'),
      /: namespace\/shop\/configmaps\/kube-root-ca\.crt\.$/,
    );
    assert.match(detailOf('a', 'b', 'c', 'd'), /: ConfigMap\.$/);
  });
});
