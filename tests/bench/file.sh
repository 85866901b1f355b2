# A customer's file: the first, an unchanged one, and hostile ones; sourced by run.
# shellcheck shell=bash disable=SC2154

part_file() {
    local large=$((million / 10)) small=$((million / 100))
    row text ''
    row text "A file of $large rows beside one of $small, on one node, with a group for each 200 people:"
    stack_up file || return
    "$BENCH/file_runs.py" "$url" "$dir/app.pid" "$rounds" $large $small >> "$results" ||
        fail 'file: an upload failed, or had a wrong result'
    stack_down
    row head '' large small
    row row 'the first file, s' file.{large,small}.first.s
    row row "a neighbour's read meanwhile, median ms" file.{large,small}.first.read_ms
    row row "a neighbour's read meanwhile, longest ms" file.{large,small}.first.longest_ms
    row row 'an unchanged file, s' file.{large,small}.unchanged.s
    row row 'its reader, processor s' file.{large,small}.unchanged.cpu_s
    row row 'its reader, peak MiB' file.{large,small}.unchanged.mib
    row head 'a preview of a hostile file' 'processor s' 'peak MiB'
    for name in cells statuses groups unsplit; do
        row row $name file.hostile.$name.{cpu_s,mib}
    done
    row limit 'the first file' file.large.first.s '<=' 180 s
    row limit 'an unchanged file, processor time' file.large.unchanged.cpu_s '<=' 3 s
    row limit 'an unchanged file, peak memory' file.large.unchanged.mib '<=' 150 MiB
    row ratio 'the first file, large / small' file.{large,small}.first.s '<=' 12
    row ratio 'an unchanged file, large / small' file.{large,small}.unchanged.cpu_s '<=' 12
}
