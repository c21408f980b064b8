/* Checks the data blocks of one of RocksDB's table files, without decoding their keys. RocksDB
 * itself checks the other blocks when it opens the file. Its C interface has no such function.
 *
 *   file    data blocks | other blocks, among them the index | footer
 *   block   content | u8 compression | le32 masked CRC-32C of both
 *   handle  varint offset of a block | varint size of its content
 *   index   an entry for each data block | le32 offset of each entry | le32 number of offsets
 *   entry   varint 0 | varint size of the key | key | handle
 *   footer  u8 kind of checksum | handle | handle of the index | zeros up to 41 bytes
 *           | le32 TABLE_FORMAT | le64 magic number
 *
 * Any thread. */
#ifndef VIEWS_STORE_TABLE_H
#define VIEWS_STORE_TABLE_H

#include <stdbool.h>
#include <stdio.h>

/* RocksDB 9 would write a format that RocksDB 7 can't read. Data folders move between systems. */
#define TABLE_FORMAT 5
#define TABLE_CRC32C 1 /* the kind of checksum; files before 0.4 have another one */

/* False does not prove damage: the file may have another layout, or a read or an allocation has
 * failed. */
bool table_is_intact(FILE *file);

#endif
