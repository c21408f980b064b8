#include "dice.h"

static uint64_t state;

void dice_seed(uint64_t seed)
{
    state = seed * 0x9e3779b97f4a7c15ULL;
}

size_t dice(size_t n)
{
    state = state * 6364136223846793005ULL + 1442695040888963407ULL;
    return n > 0 ? (state >> 32) % n : 0;
}

bool one_in(size_t n)
{
    return dice(n) == 0;
}

const char *any_key(json_t *object)
{
    void *at = json_object_iter(object);
    for (size_t n = dice(json_object_size(object)); n > 0; n--) {
        at = json_object_iter_next(object, at);
    }
    return json_object_iter_key(at);
}

json_t *any_element(json_t *array)
{
    return json_array_get(array, dice(json_array_size(array)));
}

size_t any_size(unsigned bits)
{
    static const size_t limits[] = {10, 20, 25, 40, 50, 100, 140, 200, 249, 300, 500, 1000, 2000};
    size_t power = (size_t)2 << dice(bits);
    switch (dice(4)) {
    case 0:
        return power - 1 + dice(3);
    case 1:
        return (ANY_OF(limits) - 1 + dice(3)) % ((size_t)1 << bits);
    default:
        return power / 2 + dice(power / 2);
    }
}

int64_t any_edge(void)
{
    static const int64_t edges[] = {INT8_MAX,  UINT8_MAX,     INT16_MAX,    UINT16_MAX,
                                    INT32_MAX, INT32_MIN,     UINT32_MAX,   INT64_MAX / 1000,
                                    1LL << 53, INT64_MAX - 1, INT64_MIN + 1};
    return ANY_OF(edges) - 1 + (int64_t)dice(3);
}

int64_t any_number(void)
{
    switch (dice(3)) {
    case 0:
        return any_edge();
    case 1:
        return (int64_t)any_size(31);
    default:
        return (int64_t)dice(14) - 3;
    }
}
