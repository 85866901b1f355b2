# Draws the rates that table.awk wrote to the file ARG1.
set terminal svg size 860,340 font 'sans-serif,12' background 'white'
set datafile separator tab
set style data histograms
set style fill solid noborder
set border 3
set grid ytics lc rgb '#dddddd' lt 1
set tics nomirror scale 0
set key above
set yrange [0:*]
set offsets -0.4, -0.4, 0, 0
set ylabel 'requests a second'
plot for [i=2:7] ARG1 using i:xtic(1) title columnhead lc rgb word('#14694c #b8c0bc #336791 #e0a030 #a05195 #c8553d', i - 1)
