//! Lookups by an index, compared with scans and with live reads.

use std::cell::Cell;

use kube::client::Body;
use serde_json::json;

use super::*;

const NAMESPACES: [&str; 2] = ["m", "n"];
const WORDS: [&str; 4] = ["", "a", "b", "ab"];

type Words = Vec<String>;

thread_local!(static LOOKED_AT: Cell<usize> = const { Cell::new(0) });

fn words(entry: &Entry<Words>) -> Words {
    LOOKED_AT.set(LOOKED_AT.get() + 1);
    entry.fact.clone()
}

fn name(entry: &Entry<Words>) -> Words {
    vec![entry.name().to_owned()]
}

/// An empty cache, whose API server answers each list with these objects.
fn cache(live: &[Value]) -> Cache<Words> {
    let list = json!({"metadata": {}, "items": live}).to_string();
    let server = tower::service_fn(move |_: http::Request<Body>| {
        std::future::ready(Ok::<_, std::io::Error>(http::Response::new(Body::from(
            list.clone().into_bytes(),
        ))))
    });
    let resource = ApiResource::erase::<k8s_openapi::api::core::v1::ConfigMap>(&());
    let select = Select { resource, namespaces: Vec::new(), labels: String::new() };
    Cache::new(Client::new(server, "default"), select, |mut it| {
        Ok(serde_json::from_value(it.data["words"].take())?)
    })
}

fn object(namespace: &str, name: &str, words: &[&str]) -> Value {
    json!({"metadata": {"namespace": namespace, "name": name}, "words": words})
}

fn stored(object: Value) -> Stored {
    serde_json::from_value(object).unwrap()
}

#[tokio::test]
async fn an_index_equals_a_scan_after_changes_deletions_and_new_lists() {
    for seed in 0..20_u32 {
        let (cache, mut state) = (cache(&[]), seed);
        let mut below = |end: usize| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            (state >> 16) as usize % end
        };
        for step in 0..200 {
            let (namespace, own) = (NAMESPACES[below(2)], [(); 3].map(|()| WORDS[below(4)]));
            let mut changed = object(namespace, WORDS[1 + below(3)], &own[..below(4)]);
            changed["metadata"]["labels"] =
                json!({"cluster": WORDS[below(4)], cluster_api::names::LABEL_CLUSTER_NAME: WORDS[below(4)]});
            match below(10) {
                0 => cache.delete(0, &stored(changed)),
                1 => {
                    changed["words"] = json!("cannot be decoded");
                    cache.put(0, stored(changed));
                }
                2 => {
                    let listed = cache.keys().into_iter().filter(|_| below(3) > 0).collect();
                    cache.keep_only(["", namespace][below(2)], &listed);
                }
                _ => cache.put(0, stored(changed)),
            }
            // The first lookup builds the index from what the cache has by then.
            if step < seed {
                continue;
            }
            let same = |found: Vec<Arc<Entry<Words>>>, fits: &dyn Fn(&Entry<Words>) -> bool| {
                let all = cache.all();
                let scanned = all.iter().filter(|it| fits(it)).map(Arc::as_ptr);
                assert!(found.iter().map(Arc::as_ptr).eq(scanned), "seed {seed}, step {step}: {found:?}");
            };
            let (terms, label) = ([(); 2].map(|()| WORDS[below(4)]), [("cluster", WORDS[below(4)])]);
            let terms = &terms[..below(3)];
            let has_word = |it: &Entry<Words>| it.fact.iter().any(|word| terms.contains(&word.as_str()));
            same(cache.find(words, terms), &has_word);
            same(cache.find_in(namespace, words, terms), &|it| it.namespace() == namespace && has_word(it));
            same(cache.find(name, terms), &|it| terms.contains(&it.name()));
            same(cache.list(namespace, &label), &|it| it.namespace() == namespace && it.has(&label));
        }
        let last = cache.all();
        cache.keep_only("", &[].into());
        assert!(last.iter().all(|it| Arc::strong_count(it) == 1), "an index keeps a removed entry");
    }
}

#[tokio::test]
async fn a_live_read_finds_the_same_in_the_same_order() {
    let all = [object("n", "z", &["a", "b"]), object("n", "y", &["ab"]), object("n", "x", &["b"])];
    let cache = cache(&all);
    for one in all {
        cache.put(0, stored(one));
    }
    for found in
        [cache.find_in("n", words, &["a", "b"]), cache.find_live("n", words, &["a", "b"]).await.unwrap()]
    {
        assert_eq!(found.iter().map(|it| it.name()).collect::<Vec<_>>(), ["x", "z"]);
    }
}

#[tokio::test]
async fn lookups_and_changes_look_at_no_other_objects() {
    let cache = cache(&[]);
    for number in (0..100).map(|it| it.to_string()) {
        cache.put(0, stored(object("shared", &number, &[&number])));
        cache.put(0, stored(object(&number, "same", &["same"])));
    }
    cache.find(words, &[]);
    LOOKED_AT.set(0);
    cache.put(0, stored(object("7", "same", &["same"])));
    assert_eq!((cache.find(words, &["7"]).len(), cache.find_in("7", words, &["same"]).len()), (1, 1));
    assert_eq!(LOOKED_AT.get(), 4, "the old entry, the new one, and two results");
}
