#include "search/index/contents.h"

namespace banyan::search {

Contents::Contents(const HashSecret& secret, OnNewTerm on_new_term)
    : words_(secret, {.has_positions = true}),
      stems_(secret, {.has_positions = true, .is_ordered = false}),
      secret_(secret),
      on_new_term_(std::move(on_new_term)) {}

void Contents::set_definition(const Definition& definition) {
  definition_ = &definition;
  for (const Field& field : std::span(definition.fields).subspan(fields_.size())) {
    OfField& its = *fields_.emplace_back(std::make_unique<OfField>(secret_));
    if (field.type == FieldType::vector) its.vectors.emplace(field.vector.graph);
  }
}

std::uint32_t Contents::apply(const Edit& edit, Reading& reading) {
  const Field& field = definition_->fields[edit.field];
  const Captured& value = reading.values()[edit.field];
  OfField& its = *fields_[edit.field];
  CHECK(value.state != Captured::State::invalid);
  if (field.is_unindexed) return 0;
  if (value.state == Captured::State::missing) {
    if (field.indexes_missing)
      edit.adds ? its.missing.insert(edit.doc, {}) : its.missing.erase(edit.doc, 0);
  } else if (field.type <= FieldType::tag) {
    const Terms::Range range = reading.analyse(edit.field);
    Terms& terms = reading.terms();
    enter(field.type == FieldType::tag ? its.tags : words_, edit, terms, terms.words(range));
    enter(stems_, edit, terms, terms.stems(range));
    return range.word_count * static_cast<std::uint32_t>(std::clamp(field.weight, 1.0, 1000.0));
  } else if (field.type == FieldType::shape) {
    its.boxes.set(edit.doc, edit.adds ? load<Box>(value.values.data()) : Box());
  } else if (field.type == FieldType::vector) {
    edit.adds ? its.vectors->add(edit.doc, value.values) : its.vectors->remove(edit.doc);
  } else {
    edit.adds ? its.numbers.add(edit.doc, value.values) : its.numbers.remove(edit.doc);
  }
  return 0;
}

void Contents::enter(Dictionary& dictionary, const Edit& edit, const Terms& all,
                     std::span<const Terms::Term> terms) {
  const auto field = static_cast<std::uint32_t>(edit.field);
  for (const Terms::Term& term : terms) {
    const Dictionary::Hashed text{all.text(term), term.probe.hash()};
    if (!edit.adds)
      dictionary.remove(text, edit.doc, field);
    else if (dictionary.add(text, edit.doc, {field, all.positions(term)}))
      on_new_term_(dictionary, text.text);
  }
}

void Contents::prefetch(DocId doc, Forecast& edit, Reading& reading, int step) const {
  const FieldType type = definition_->fields[edit.field].type;
  if (step == 0) return prefetch_line(&fields_[edit.field]);
  const OfField& its = *fields_[edit.field];
  if (type >= FieldType::vector) return;
  if (type > FieldType::tag)
    return its.numbers.prefetch(doc, reading.values()[edit.field].values, step - 1, edit.place);
  const Dictionary& words = type == FieldType::tag ? its.tags : words_;
  if (step == 1) return words.prefetch(), type == FieldType::text ? stems_.prefetch() : void();
  // The terms of a long text would push each other out of the caches.
  constexpr std::size_t kTermsMax = 2048;
  if (edit.terms.end - edit.terms.first > kTermsMax) return;
  for (Terms::Term& term : reading.terms().words(edit.terms))
    words.prefetch(term.probe, doc, step - 2);
  for (Terms::Term& term : reading.terms().stems(edit.terms))
    stems_.prefetch(term.probe, doc, step - 2);
}

void Contents::clear_window(DocId number) {
  for (const std::unique_ptr<OfField>& field : fields_) {
    field->numbers.clear_window(number);
    field->boxes.clear_window(number);
    if (field->vectors) field->vectors->clear_window(number);
  }
}

void Contents::add_figures(Figures& figures) const {
  std::size_t records = words_.run_count() + stems_.run_count();
  std::size_t bytes = words_.memory_bytes() + stems_.memory_bytes();
  for (const std::unique_ptr<OfField>& each : fields_) {
    const OfField& field = *each;
    if (field.vectors) {
      const vectors::Graph& graph = field.vectors->graph();
      figures.vector_bytes += static_cast<double>(field.vectors->memory_bytes());
      if (graph.has_links()) figures.unlinked_vectors += static_cast<double>(graph.unlinked());
    }
    records += field.tags.run_count();
    bytes += field.tags.memory_bytes() + field.numbers.memory_bytes() + field.boxes.memory_bytes() +
             field.missing.memory_bytes();
  }
  figures.terms = static_cast<double>(words_.size() + stems_.size());
  figures.records = static_cast<double>(records);
  figures.posting_bytes = static_cast<double>(bytes);
}

}  // namespace banyan::search
