// The Kafka client of the user `shop`, who has two open transactions in the data of format 4.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { kcatAs } from '../lib/released_data.mjs';
import { Producer } from '../transactions/client.mjs';
import { LoggedInClient } from '../transactions/login.mjs';

export class Shop extends LoggedInClient {
  constructor(cluster, data) {
    super(cluster, 'shop', data.secrets['users of the log'].shop);
    this.data = data;
  }

  storedProducer(name, versions) {
    // JSON.parse would round the id.
    const pattern = new RegExp(`"${name}":\\s*\\[\\s*(\\d+),\\s*(\\d+)`);
    const [, id, epoch] = pattern.exec(this.data.read('secrets.json'));
    const producer = new Producer(this, name, versions);
    Object.assign(producer.identity, { producer_id: BigInt(id), producer_epoch: Number(epoch) });
    return producer;
  }

  awaitCommitted(values) {
    const user = [this.user, this.password, 'SCRAM-SHA-256'];
    const args = ['-C', '-e', '-t', 'shop.waiting', '-X', 'isolation.level=read_committed'];
    return until('the committed records', async () => {
      assert.deepEqual(
        (await kcatAs(this.cluster.nodes[0], user, args)).trim().split('\n'),
        values,
      );
      return true;
    });
  }
}
