// Prints a line for each pair of arguments, a key type and a count, with the partition of each key of that type.
package main

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	partitioner := sarama.NewConfig().Producer.Partitioner("topic")
	for i := 1; i < len(os.Args); i += 2 {
		count := int32(must(strconv.Atoi(os.Args[i+1])))
		for key := range strings.SplitSeq(string(must(os.ReadFile(os.Args[i]+".txt"))), "\n") {
			message := &sarama.ProducerMessage{Key: sarama.StringEncoder(key)}
			fmt.Print(must(partitioner.Partition(message, count)), " ")
		}
		fmt.Println()
	}
}
