import assert from 'node:assert/strict';
import { exactTrials } from './support/exactTrials';
import { mysqlTrials } from './support/mysqlTrials';
import { randomTableTrials } from './support/randomTables';
import { examine, requestOf, save, useMysql } from './support/site';

describe('Exact tables in MySQL', () => {
  const site = useMysql('mysql');
  exactTrials(site);
  mysqlTrials(site);
  randomTableTrials(site);

  it('names the JSON columns whose values have types of SQL', async () => {
    await site.create(
      'shop',
      `CREATE TABLE events (plain JSON, amount JSON, day JSON); INSERT INTO events VALUES (NULL, NULL, NULL),
        ('{"a": [1.0, 1e300, 0.1, "ö"]}', JSON_ARRAY(1.10), JSON_ARRAY(DATE '2020-01-01'))`,
    );
    const { losses } = await examine(site, requestOf(await save(site, ['events'])));
    assert.match(losses, /in the JSON of amount, day come back/);
  });
});
