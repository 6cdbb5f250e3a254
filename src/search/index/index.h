// Index: one search index. It is told of each key that may have changed, with a capture of the old
// values, and changes only the fields that differ.
//
// Vocabulary   The *scan* visits the keys that existed before the index or one of its fields. A
//              document is indexed *as of* a time, without the fields of its hash that had expired
//              by then, and is *due* when the next one expires. A *watch* collects the changes that
//              a query misses while it lets other clients run.
// Invariants   The contents are those of the live documents, with the values that they had at their
//              last update.
// Threads      None. Indexes (indexes.h) has the lock.
#pragma once

#include <mutex>

#include "data/store/keyspace.h"
#include "search/index/contents.h"
#include "search/index/document_table.h"

namespace banyan::search {

struct Watch {
  std::vector<DocId> documents;
  std::vector<std::pair<const Dictionary*, std::string>> new_terms;
};

class Index {
 public:
  struct Scan {
    std::uint32_t table = 0;
    std::uint64_t cursor = 0, keys_seen = 0;
    // Queries may answer from a part of the keys only where a client has just defined the index.
    bool allows_queries = false;
  };

  Index(std::shared_ptr<const Definition> definition, const HashSecret& secret);

  // The definition must extend the present one. All watches end.
  void extend(std::shared_ptr<const Definition> definition);
  const Definition& definition() const { return *definition_; }
  bool covers(const store::Entry& entry) const {
    return entry.type() == (definition_->is_json ? values::Type::document : values::Type::hash) &&
           definition_->covers(entry.key());
  }

  // Requires: covers(entry).
  void capture(const store::Entry& entry, std::string& out) const;
  // `before` is the capture of the key at its last update, and is not read if the key was not
  // indexed. `entry` is null if the key has gone or is not covered.
  void update(const store::Key& key, Bytes before, const store::Entry* entry, UnixMs now);
  // The same for an entry that has not changed since its last update, if there was one. Returns
  // the size of its indexed values.
  std::size_t refresh(const store::Key& key, const store::Entry& entry, UnixMs now);
  // Returns whether the key is indexed with all fields.
  bool has(const store::Key& key) const;
  // Returns kNoDoc if no document is due.
  DocId first_due(UnixMs now) const;

  // The index reports to the watch for as long as the caller keeps it. Several queries may call
  // these two functions at once.
  std::shared_ptr<Watch> begin_watch() const;
  bool reports_to(const std::shared_ptr<Watch>& watch) const;

  const DocumentTable& documents() const { return documents_; }
  const Contents& contents() const { return contents_; }
  const Source& source(std::size_t field) const { return sources_[field]; }
  // Calls visit(field, graph) for each field that has a graph with links.
  template <class Visit>
  void for_each_graph(const Visit& visit) {
    for (const Field& field : definition_->fields)
      if (field.has_graph()) visit(field, contents_.vectors(definition_->number_of(field)).graph());
  }
  double mean_length() const;
  Figures figures() const;

  std::optional<Scan> scan;  // nullopt once it is complete

 private:
  struct Values {
    std::vector<Captured> fields;
    std::string language;
  };
  struct Deadline {
    UnixMs as_of, due;
  };

  void read(Bytes captured, UnixMs as_of, Values& values) const;
  bool admits(const store::Entry& entry, const Values& values, UnixMs as_of);
  void change(DocId doc, const Values* before, const Values* after);
  UnixMs forget_deadline(DocId doc);
  template <class Note>
  void report(const Note& note);

  std::shared_ptr<const Definition> definition_;
  std::vector<Source> sources_;  // of the fields
  std::optional<Source> language_source_, score_source_;
  std::optional<Expression> filter_;
  std::vector<std::pair<Load, Source>> filter_loads_;

  DocumentTable documents_;
  Contents contents_;
  std::uint64_t total_length_ = 0;
  std::map<DocId, Deadline> deadlines_;  // only of hashes whose fields expire
  std::set<std::pair<UnixMs, DocId>> due_;
  mutable std::mutex watches_mutex_;  // only between queries, because updates exclude them
  mutable std::vector<std::weak_ptr<Watch>> watches_;
  Figures failures_;

  // Buffers that one update leaves for the next.
  std::string captured_;
  Values before_, after_;
};

}  // namespace banyan::search
