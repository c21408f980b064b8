/* KAFKA_EACH(M, s, (A, x), (B, y, z)) expands to M_A(s, x, ) M_B(s, y, z, ), for up to 12 rows.
 * The empty last argument lets M_A take `...` even if a row has no options. */
#ifndef PROTO_KAFKA_EACH_H
#define PROTO_KAFKA_EACH_H

#define KAFKA_UNWRAP(...)               __VA_ARGS__
#define KAFKA_ROW(m, s, row)            KAFKA_ROW_SPLIT(m, s, KAFKA_UNWRAP row)
#define KAFKA_ROW_SPLIT(m, s, ...)      KAFKA_ROW_CALL(m, s, __VA_ARGS__)
#define KAFKA_ROW_CALL(m, s, kind, ...) m##_##kind(s, __VA_ARGS__, )

#define KAFKA_EACH_1(m, s, row)       KAFKA_ROW(m, s, row)
#define KAFKA_EACH_2(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_1(m, s, __VA_ARGS__)
#define KAFKA_EACH_3(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_2(m, s, __VA_ARGS__)
#define KAFKA_EACH_4(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_3(m, s, __VA_ARGS__)
#define KAFKA_EACH_5(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_4(m, s, __VA_ARGS__)
#define KAFKA_EACH_6(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_5(m, s, __VA_ARGS__)
#define KAFKA_EACH_7(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_6(m, s, __VA_ARGS__)
#define KAFKA_EACH_8(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_7(m, s, __VA_ARGS__)
#define KAFKA_EACH_9(m, s, row, ...)  KAFKA_ROW(m, s, row) KAFKA_EACH_8(m, s, __VA_ARGS__)
#define KAFKA_EACH_10(m, s, row, ...) KAFKA_ROW(m, s, row) KAFKA_EACH_9(m, s, __VA_ARGS__)
#define KAFKA_EACH_11(m, s, row, ...) KAFKA_ROW(m, s, row) KAFKA_EACH_10(m, s, __VA_ARGS__)
#define KAFKA_EACH_12(m, s, row, ...) KAFKA_ROW(m, s, row) KAFKA_EACH_11(m, s, __VA_ARGS__)

#define KAFKA_EACH_PICK(a, b, c, d, e, f, g, h, i, j, k, l, n, ...) KAFKA_EACH_##n
#define KAFKA_EACH(m, s, ...)                                                                      \
    KAFKA_EACH_PICK(__VA_ARGS__, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0)(m, s, __VA_ARGS__)

#endif
