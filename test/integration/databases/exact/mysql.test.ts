import { exactTrials } from './support/exactTrials';
import { mysqlTrials } from './support/mysqlTrials';
import { randomTableTrials } from './support/randomTables';
import { useMysql } from './support/site';

describe('Exact tables in MySQL', () => {
  const site = useMysql('mysql');
  exactTrials(site);
  mysqlTrials(site);
  randomTableTrials(site);
});
