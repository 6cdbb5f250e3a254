// Index: one search index. It is told of each key that may have changed, with a capture of the old
// values, and changes only the fields that differ.
//
// Vocabulary   The *scan* visits the keys that existed before the index or one of its fields. A
//              document is indexed *as of* a time, without the fields of its hash that had expired
//              by then, and is *due* when the next one expires. A *watch* collects the changes that
//              a query misses while it lets other clients run, or calls the query before each.
// Invariants   The contents are those of the live documents, with the values that they had at their
//              last update.
// Threads      None. Indexes (indexes.h) has the lock.
#pragma once

#include <atomic>
#include <mutex>

#include "data/store/keyspace.h"
#include "search/index/contents.h"
#include "search/index/document_table.h"

namespace banyan::search {

struct Watch {
  std::vector<DocId> documents;
  std::vector<std::pair<const Dictionary*, std::string>> new_terms;
  // If this is set, the lists stay empty. The calls for one index never overlap.
  std::function<void(DocId doc, const store::Entry& entry)> before_change;
};

class Index;

// Update: what an index is told about one key. Updates (updates.h) makes it.
struct Update {
  explicit Update(Analyser& analyser) : old(analyser), present(analyser) {}

  Index* index = nullptr;
  store::Key key = {};
  const store::Entry* entry = nullptr;
  UnixMs now = 0;
  Bytes before;  // is not read if the key was not indexed
  bool is_unchanged = false;
  std::string captured;
  Reading old, present;  // the first as if no field had expired, and only if the key has changed
  // These two serve only for prefetching.
  std::vector<Contents::Forecast> edits;
  DocId doc = kNoDoc;
};

class Index {
 public:
  // The state of an index that the scan has not completed yet.
  struct Build {
    struct Failure {
      std::string error;         // for queries
      std::int64_t room_wanted;  // for another attempt
    };
    // Queries may answer from a part of the keys only where a client has just defined the index.
    bool allows_queries = false;
    std::size_t complete_fields = 0;  // those that the index had before FT.ALTER
    bool follows_load = false;        // clients have been able to use the index before
    std::optional<Failure> failure = {};
  };

  Index(Bytes name, std::shared_ptr<const Definition> definition, Extractors& extractors,
        const HashSecret& secret);

  // The definition must extend the present one. All watches end.
  void extend(std::shared_ptr<const Definition> definition, Extractors& extractors);
  const Definition& definition() const { return *definition_; }
  const Extractor& extractor() const { return *extractor_; }
  const std::string& name() const { return name_; }
  bool has_graphs() const { return has_graphs_; }

  // Each later update removes the fields from this number on, or adds them again. All watches end.
  void limit_fields(std::size_t count);

  void update(Update& update);
  // The first function fetches the object itself, and needs no lock. Each step of the second
  // fetches one more level of what update() will read.
  void prefetch() const;
  static constexpr int kPrefetchSteps = 7;
  void prefetch(Update& update, int step, bool follows_own_update) const;
  // Returns how much work (rows/pipeline.h) it takes to index values with so many bytes.
  static std::int64_t work_of(std::size_t bytes) {
    return 200 + 10 * static_cast<std::int64_t>(bytes);
  }
  // An estimate, which takes the size of tags and vectors from the previous update.
  std::int64_t work_of_removal(DocId doc) const {
    return work_of(std::max(captured_size_, 8UZ * documents_.at(doc).length));
  }
  // Returns whether the key is indexed with exactly the fields that an update would give it.
  bool has(const store::Key& key) const;
  // Returns kNoDoc if no document is due.
  DocId first_due(UnixMs now) const;

  // The index reports to the watch for as long as the caller keeps it. Several queries may call
  // these two functions at once. With `reads_rows`, the caller sets Watch::before_change.
  std::shared_ptr<Watch> begin_watch(bool reads_rows) const;
  bool reports_to(const std::shared_ptr<Watch>& watch) const;
  // Several writers may call these two functions at once. The first needs no lock.
  bool may_have_readers() const { return may_have_readers_.load(std::memory_order_relaxed); }
  void before_change(const store::Key& key, const store::Entry& entry) const;

  const DocumentTable& documents() const { return documents_; }
  const Contents& contents() const { return contents_; }
  const Source& source(std::size_t field) const { return extractor_->source(field); }
  // Calls visit(field, graph) for each field that has a graph with links.
  template <class Visit>
  void for_each_graph(const Visit& visit) {
    for (const Field& field : definition_->fields)
      if (field.has_graph()) visit(field, contents_.vectors(definition_->number_of(field)).graph());
  }
  // Several queries may call this at once.
  void note_query(unsigned dialect) const;
  double mean_length() const;
  Figures figures() const;

  // Queries can use so many fields, counted from the first.
  std::size_t usable_fields() const {
    return !build || build->allows_queries ? definition_->fields.size() : build->complete_fields;
  }

  bool has_failed() const { return build && build->failure; }

  // These members are kept by Indexes and its Scan, which reads the first without the mutex.
  static constexpr std::size_t kNotScanned = SIZE_MAX;
  std::atomic<std::size_t> first_scanned_field = kNotScanned;
  bool may_need_linking = false, follows_keys = true;
  // Each query and write sets this, and whoever watches a TEMPORARY index clears it.
  mutable std::atomic<bool> is_in_use = true;

 private:
  struct Deadline {
    UnixMs as_of, due;
  };

  bool admits(const Update& update, UnixMs as_of);
  void change(DocId doc, Reading* before, Reading* after);
  UnixMs forget_deadline(DocId doc);
  template <class Note>
  void report(const Note& note);

  // The members that every update needs stand together, up to `contents_`.
  bool has_graphs_ = false;
  mutable std::atomic<bool> may_have_readers_ = false;
  std::shared_ptr<const Extractor> extractor_;
  std::uint64_t total_length_ = 0;
  std::size_t captured_size_ = 0, field_count_ = 0;
  mutable std::vector<std::weak_ptr<Watch>> watches_;
  std::map<DocId, Deadline> deadlines_;  // only of hashes whose fields expire
  DocumentTable documents_;
  Contents contents_;

  const std::string name_;
  std::shared_ptr<const Definition> definition_;
  std::set<std::pair<UnixMs, DocId>> due_;
  mutable std::mutex watches_mutex_;  // an update excludes all others, and needs none
  Figures failures_;
  mutable std::atomic<unsigned> dialects_ = 0;

 public:
  // These are kept by Indexes too.
  std::optional<Build> build;
  std::size_t passing_bytes = 0;
};

}  // namespace banyan::search
