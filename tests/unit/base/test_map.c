#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/map.h"

enum { MANY = 5000 };

struct element {
    struct map_link link;
    uint32_t key;
};

static struct element elements[MANY];
static bool out_of_memory;

void *__real_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size)
{
    return out_of_memory ? NULL : __real_calloc(n, size);
}

static bool contains(const struct map *map, uint32_t key)
{
    MAP_FIND(it, map, map_hash(&key, sizeof(key)))
    {
        if (container_of(it, struct element, link)->key == key) {
            return true;
        }
    }
    return false;
}

static void fill_and_empty(uint32_t n)
{
    struct map map = {0};
    uint32_t visited = 0;
    for (uint32_t key = 0; key < n; key++) {
        assert_false(contains(&map, key));
        elements[key].key = key;
        map_add(&map, &elements[key].link, map_hash(&key, sizeof(key)));
    }
    assert_true(out_of_memory || n <= 4 || map.mask + 1 >= n);
    for (uint32_t key = 0; key < n; key += 2) {
        map_remove(&map, &elements[key].link);
    }
    for (uint32_t key = 0; key < n; key++) {
        assert_int_equal(contains(&map, key), key % 2);
    }
    MAP_FOREACH(it, &map)
    {
        visited++;
        map_remove(&map, it);
    }
    assert_int_equal(visited, n / 2);
    assert_int_equal(map.n, 0);
    assert_null(map.buckets);
}

static void map__finds_visits_and_removes_at_every_size(void **state)
{
    (void)state;
    for (uint32_t n = 0; n < 70; n++) {
        fill_and_empty(n);
    }
    fill_and_empty(MANY);
}

static void map__works_without_memory(void **state)
{
    (void)state;
    out_of_memory = true;
    fill_and_empty(100);
    out_of_memory = false;
}

static void map__gets_an_element_by_its_text(void **state)
{
    (void)state;
    struct named {
        char name[8];
        struct map_link link;
    } a = {.name = "a"}, impostor = {.name = "b"};
    struct map map = {0};
    assert_null(MAP_GET(&map, "a", struct named, name));
    map_add(&map, &a.link, map_hash_text("a"));
    map_add(&map, &impostor.link, map_hash_text("a"));
    assert_ptr_equal(MAP_GET(&map, "a", struct named, name), &a);
    assert_null(MAP_GET(&map, "ab", struct named, name));
    map_close(&map);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(map__finds_visits_and_removes_at_every_size),
        cmocka_unit_test(map__works_without_memory),
        cmocka_unit_test(map__gets_an_element_by_its_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
