// The IndexedDB database, which holds the ticket list and the journal across reloads.

/** @typedef {'pages' | 'changes'} StoreName */

/** @type {Promise<IDBDatabase> | null} */
let connection = null;

/** @returns {Promise<IDBDatabase>} */
const connect = () => new Promise((resolve, reject) => {
  const opening = indexedDB.open('ticketrush-door', 1);
  opening.onupgradeneeded = () => {
    opening.result.createObjectStore('pages', {autoIncrement: true});
    opening.result.createObjectStore('changes', {autoIncrement: true, keyPath: 'key'});
  };
  opening.onsuccess = () => resolve(opening.result);
  opening.onerror = () => reject(opening.error);
});

/**
 * Runs work in a transaction, and resolves with its result after the commit.
 * @template T
 * @param {StoreName} name
 * @param {(store: IDBObjectStore) => T} work
 * @param {IDBTransactionDurability} durability "strict" also survives an empty battery
 * @returns {Promise<T>}
 */
export async function transact(name, work, durability = 'relaxed') {
  try {
    connection ??= connect();
    const transaction = (await connection).transaction(name, 'readwrite', {durability});
    const result = work(transaction.objectStore(name));
    await new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
    });
    return result;
  } catch (error) {
    connection = null; // browsers close the connections of background tabs
    throw error;
  }
}

/**
 * Returns the records of a store in the order of their insertion, or none if the browser blocks storage.
 * @param {StoreName} name
 * @returns {Promise<any[]>}
 */
export const readAll = (name) => transact(name, (store) => store.getAll()).then((read) => read.result, () => []);
