import { exactTrials } from './support/exactTrials';
import { mysqlTrials } from './support/mysqlTrials';
import { randomTableTrials } from './support/randomTables';
import { useMysql } from './support/site';

describe('Exact tables in MariaDB', () => {
  const site = useMysql('mariadb');
  exactTrials(site);
  mysqlTrials(site);
  randomTableTrials(site);
});
